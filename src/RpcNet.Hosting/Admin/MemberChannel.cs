namespace RpcNet.Hosting.Admin;

/// <summary>Calls one member.</summary>
/// <param name="Invoker">Makes the calls.</param>
/// <param name="Owner">Closes the connection.</param>
internal sealed record MemberChannel(RpcInvoker Invoker, IAsyncDisposable Owner) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => Owner.DisposeAsync();
}

/// <summary>Connects to the member at an address, or to an "agents:" target. The tool registers one with its user's credentials.</summary>
/// <exception cref="RpcFaultException">It can't be reached.</exception>
internal delegate ValueTask<MemberChannel> MemberConnector(string address, CancellationToken cancellationToken);
