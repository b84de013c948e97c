namespace RpcNet.Client.Internal;

/// <summary>Makes calls to one of a channel's servers.</summary>
internal abstract class Subchannel : RpcInvoker
{
    /// <summary>Whether a connection is ready for calls.</summary>
    public abstract bool IsConnected { get; }

    /// <summary>Connects unless there's already a connection.</summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    public abstract ValueTask ConnectAsync(CancellationToken cancellationToken);

    /// <summary>Closes the connections permanently. Calls in flight and later calls fail with Unavailable.</summary>
    /// <param name="reason">
    /// The reason that these calls report: the end of a sentence, such as "worker-a failed". Null when the channel was disposed by its
    /// user.
    /// </param>
    public abstract ValueTask CloseAsync(string? reason);
}
