using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Serialization;
using RpcNet.Server.Internal;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Validation;

namespace RpcNet.Server;

/// <summary>Handles calls on the connections of a <see cref="RpcListener"/>.</summary>
/// <remarks>All members can be called concurrently. To shut down, call <see cref="DrainAsync"/>, then dispose the listener.</remarks>
public sealed partial class RpcServer : IConnectionHandler
{
    // An idle connection takes about 48 KiB, so idle ones can use two thirds of the memory.
    private const int ConnectionBytes = 72 << 10;

    private readonly ConcurrentDictionary<ITransportConnection, ServerConnection> _connections = new();
    private readonly ClientLimit _admission;
    private readonly LogLimiter _admissionLog;
    private readonly IRpcSerializer?[] _serializers = new IRpcSerializer?[256];
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _drainStarted = new();
    private CallCounters _calls;
    private volatile string? _draining;
    private volatile bool _drainsOwnHost;
    private volatile RpcLimits _limits;
    private volatile int _maxConcurrentCalls;
    private volatile ICallObserver? _callObserver;

    /// <summary>Creates the server.</summary>
    public RpcServer(
        RpcServiceMap services, RpcServerOptions options, ILoggerFactory? loggerFactory = null, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(options);
        options.Limits.Validate();
        OptionRules.ThrowIfWrong(options.Compression);
        OptionRules.ThrowIfWrong(options);
        PauseTolerance.ThrowIfInvalid(options.PauseTimeout, nameof(options.PauseTimeout));
        Services = services;
        Options = options;
        _limits = options.Limits;
        _maxConcurrentCalls = options.MaxConcurrentCalls;
        _logger = SafeLogger.Create<RpcServer>(loggerFactory);
        _time = timeProvider ?? TimeProvider.System;
        ViolationLog = new LogLimiter(_time, TimeSpan.FromSeconds(1));
        UnimplementedLog = new LogLimiter(_time, TimeSpan.FromSeconds(1));
        var memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        Arriving = new ArrivingMessages(Math.Min(options.MaxArrivingBytes, memory / 4), _time, _logger);
        _admission = new ClientLimit(options.MaxConnections ?? (int)Math.Min(memory / ConnectionBytes, int.MaxValue));
        _admissionLog = new LogLimiter(_time, TimeSpan.FromSeconds(1));
        foreach (var serializer in options.Serializers)
        {
            _serializers[serializer.CodecId] = serializer;
        }

        services.CreateValidators?.Invoke();
        var pipelines = new FilterPipelines(options.Filters);
        var unfiltered = new FilterPipelines([]);
        foreach (var method in services.Methods)
        {
            method.Compose(method.IsBuiltIn ? unfiltered : pipelines);
            method.Authorize = options.Authorize?.Invoke(method.Descriptor);
        }
    }

    /// <inheritdoc/>
    public SslApplicationProtocol ApplicationProtocol => RpcProtocol.Alpn;

    /// <summary>
    /// The number of running calls on all connections. Calls to RpcNet's own services ("rpcnet.…"), such as streams of load reports, don't
    /// count.
    /// </summary>
    public int CallsInFlight => Math.Max(0, Volatile.Read(ref _calls.InFlight) - Volatile.Read(ref _calls.BuiltIn));

    /// <summary>Cancelled when the server starts to drain, so that handlers can end streams that would otherwise run forever.</summary>
    public CancellationToken DrainStarted => _drainStarted.Token;

    /// <summary>The number of open connections.</summary>
    public int Connections => _connections.Count;

    /// <summary>Memory in use by the queues of all lanes.</summary>
    internal long LaneBufferBytes => _connections.Values.Sum(static c => c.LaneBufferBytes);

    /// <summary>Told of each call that ends, except those to RpcNet's own services; null while nobody measures.</summary>
    internal ICallObserver? CallObserver
    {
        get => _callObserver;
        set => _callObserver = value;
    }

    /// <summary>The limits of new connections.</summary>
    internal RpcLimits Limits => _limits;

    internal int MaxConcurrentCalls => _maxConcurrentCalls;

    /// <summary>The messages that are still arriving.</summary>
    internal ArrivingMessages Arriving { get; }

    internal RpcServiceMap Services { get; }

    internal RpcServerOptions Options { get; }

    internal string? DrainReason => _draining;

    /// <summary>The host that the server belongs to; null for a server that takes everyone's calls at once.</summary>
    internal LocalHost? Host { get; init; }

    /// <summary>Whether a drain leaves the connections of the server's own host open.</summary>
    internal bool SparesOwnHost => Host is not null && !_drainsOwnHost;

    internal LogLimiter ViolationLog { get; }

    internal LogLimiter UnimplementedLog { get; }

    /// <summary>
    /// Changes the limits. <paramref name="maxConcurrentCalls"/> applies immediately, the other limits to new connections.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">A limit is out of range.</exception>
    public void UpdateLimits(RpcLimits limits, int maxConcurrentCalls)
    {
        ArgumentNullException.ThrowIfNull(limits);
        limits.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(maxConcurrentCalls, 1);
        _limits = limits;
        _maxConcurrentCalls = maxConcurrentCalls;
    }

    /// <inheritdoc/>
    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var address = connection.RemoteEndPoint.Address;
        if (_admission.TryEnter(address) is { } reason)
        {
            if (_admissionLog.ShouldLog(out var suppressed))
            {
                LogConnectionRefused(_logger, connection.RemoteEndPoint, reason, suppressed);
            }

            await connection.CloseAsync(RpcErrorCode.LimitExceeded, CancellationToken.None).ConfigureAwait(false);
            return;
        }

        var serving = new ServerConnection(this, connection, _time, _logger);
        _connections[connection] = serving;
        ConnectionMetrics.Server.Add(serving);
        try
        {
            await serving.RunAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            ConnectionMetrics.Server.Remove(serving);
            _connections.TryRemove(connection, out _);
            _admission.Leave(address);
        }
    }

    /// <summary>
    /// Asks all clients to make no new calls, refuses new calls so that clients send them to another server, and waits for the running ones.
    /// After <paramref name="timeout"/>, it cancels the calls that are still running.
    /// </summary>
    /// <returns>Whether all calls completed within the timeout.</returns>
    public async Task<bool> DrainAsync(string reason, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(reason);
        _drainsOwnHost = true;
        return await DrainOthersAsync(reason, timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>As <see cref="DrainAsync"/>, but the server's own host can still call it.</summary>
    internal async Task<bool> DrainOthersAsync(string reason, TimeSpan timeout, CancellationToken cancellationToken)
    {
        _draining = reason;
        await _drainStarted.CancelAsync().ConfigureAwait(false);
        using var limit = new CancellationTokenSource(timeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var drained = await Task.WhenAll(_connections.Values.Select(c => c.DrainAsync(reason, linked.Token))).ConfigureAwait(false);
        return Array.TrueForAll(drained, static d => d);
    }

    /// <inheritdoc cref="ServerConnection.AskToReconnect"/>
    internal void AskToReconnect(ITransportConnection connection, string reason) => _connections.GetValueOrDefault(connection)?.AskToReconnect(reason);

    /// <summary>The serializer for a codec; null without one. RpcNet's own services always have theirs.</summary>
    internal IRpcSerializer? FindSerializer(byte codec, ServerMethod method) =>
        method.IsBuiltIn && codec == MessagePackRpcSerializer.Default.CodecId ? MessagePackRpcSerializer.Default : _serializers[codec];

    internal bool TryStartCall(ServerMethod method)
    {
        if (Interlocked.Increment(ref _calls.InFlight) <= _maxConcurrentCalls)
        {
            if (method.IsBuiltIn)
            {
                Interlocked.Increment(ref _calls.BuiltIn);
            }

            return true;
        }

        Interlocked.Decrement(ref _calls.InFlight);
        return false;
    }

    internal void ReleaseCall(ServerMethod method)
    {
        Interlocked.Decrement(ref _calls.InFlight);
        if (method.IsBuiltIn)
        {
            Interlocked.Decrement(ref _calls.BuiltIn);
        }
    }

    /// <summary>
    /// Every call changes these counters, on any processor. They have cache lines of their own, so that this doesn't slow down reading the
    /// server's other fields.
    /// </summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct CallCounters
    {
        // Processors fetch lines of 64 bytes in pairs, and some have lines of 128 bytes.
        private const int CacheLines = 128;

        [FieldOffset(CacheLines)]
        public int InFlight;

        [FieldOffset(CacheLines + sizeof(int))]
        public int BuiltIn;
    }

    [LoggerMessage(1113, LogLevel.Warning,
        "Refused a connection from {RemoteEndPoint}: {Reason} (RpcNet:Server:MaxConnections) ({Suppressed} similar messages suppressed)")]
    private static partial void LogConnectionRefused(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);
}
