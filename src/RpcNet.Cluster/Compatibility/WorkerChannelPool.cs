using System.ComponentModel;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>The connections to the workers of a registry.</summary>
[Obsolete("Pass the transport and the options to WorkerRegistry."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkerChannelPool : IAsyncDisposable
{
    /// <summary>Creates the pool. It doesn't connect yet.</summary>
    /// <param name="transport">The engine.</param>
    /// <param name="configure">Returns the options of the connections to a worker.</param>
    /// <param name="options">Has no effect.</param>
    /// <param name="loggerFactory">Where to log.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="seed">The seed of all random choices; null uses the clock.</param>
    public WorkerChannelPool(
        ITransport transport,
        Func<EndPoint, RpcChannelOptions> configure,
        WorkerChannelPoolOptions? options = null,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        int? seed = null)
    {
        ArgumentNullException.ThrowIfNull(transport);
        ArgumentNullException.ThrowIfNull(configure);
        Transport = transport;
        Subchannels = WorkerRegistry.CreateSubchannels(transport, new RpcChannelOptions { Tls = RpcChannelOptions.NoTls, OfServer = configure }, loggerFactory, timeProvider, seed)!;
    }

    /// <summary>The number of workers with a channel.</summary>
    public int Count => Subchannels.Count;

    internal ITransport Transport { get; }

    internal SubchannelPool Subchannels { get; }

    /// <summary>Closes the connections.</summary>
    public ValueTask DisposeAsync() => Subchannels.DisposeAsync();
}
