using Microsoft.AspNetCore.Http;

namespace RpcNet.AspNetCore.Tests.WebSockets;

[RpcService("test.Front")]
public interface IFront
{
    /// <summary>Returns the caller's address, which tells connections apart.</summary>
    ValueTask<string> ConnectionAsync();

    ValueTask<string> CallerAsync();

    ValueTask<string> HoldAsync(CancellationToken cancellationToken = default);
}

internal sealed class Hold
{
    public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource<string> Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

internal sealed class Front(IRpcContextAccessor calls, IHttpContextAccessor requests, Hold hold) : IFront
{
    public ValueTask<string> ConnectionAsync() => new(calls.Context!.RemoteEndPoint!.ToString());

    public ValueTask<string> CallerAsync() => new(
        $"certificate: {calls.Context!.PeerCertificate is not null}, admin: {calls.Context.User.IsInRole("admin")}, "
        + $"request: {requests.HttpContext is not null}");

    public async ValueTask<string> HoldAsync(CancellationToken cancellationToken)
    {
        hold.Entered.TrySetResult();
        return await hold.Released.Task.WaitAsync(cancellationToken);
    }
}
