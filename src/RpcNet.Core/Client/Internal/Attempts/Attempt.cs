using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>One attempt of a call. It counts as in flight at its server, and keeps the subchannel open, until it's disposed.</summary>
/// <param name="Endpoint">The server.</param>
/// <param name="Lease">The server's subchannel; null if the server has just been removed.</param>
/// <param name="Received">The server's metadata; null if the caller doesn't want it.</param>
/// <param name="StartedAt">The timestamp of its start; 0 where nothing is measured.</param>
internal readonly record struct Attempt(
    RpcEndpoint Endpoint, SubchannelLease? Lease, ReceivedMetadata? Received = null, long StartedAt = 0) : IDisposable
{
    /// <summary>False for the default value, which stands for no attempt.</summary>
    public bool Exists => Endpoint is not null;

    /// <inheritdoc cref="CallSetup.Slot"/>
    public SlotRequest? Slot { get; init; }

    /// <inheritdoc cref="CallSetup.Caller"/>
    public CallerTerms? Caller { get; init; }

    /// <summary>The call's metadata with a renewed token; null for the call's own.</summary>
    public RpcMetadata? Metadata { get; init; }

    public ISubchannel Subchannel => Lease!.Subchannel;

    /// <summary>The server, if the attempt counts as load there.</summary>
    public RpcEndpoint? CountedAt { get; init; }

    public void Dispose()
    {
        Lease?.Dispose();
        CountedAt?.Leave();
    }
}
