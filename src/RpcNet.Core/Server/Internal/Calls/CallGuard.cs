namespace RpcNet.Server.Internal;

/// <summary>How authorization enters the dispatcher, for every door. A check refuses a call by throwing.</summary>
/// <param name="CheckCaller">Runs before the request is received.</param>
/// <param name="CheckService">Gets the object that is about to handle the call.</param>
internal sealed record CallGuard(Func<RpcCallContext, ValueTask> CheckCaller, Action<object>? CheckService = null);
