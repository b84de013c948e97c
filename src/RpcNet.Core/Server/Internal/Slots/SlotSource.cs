namespace RpcNet.Server.Internal;

/// <summary>Slots of a contract that depend on the request, such as those of one model among several.</summary>
/// <param name="Find">Returns the queue for a request; null if the request isn't limited.</param>
internal sealed record SlotSource(Type Contract, int Slots, Func<RpcCallContext, SlotQueue?> Find);
