using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Memory;
using RpcNet.Server.Internal;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Validation;

namespace RpcNet.Server;

/// <summary>Handles calls on the connections of a <see cref="RpcListener"/>.</summary>
/// <remarks>All members can be called concurrently. To shut down, call <see cref="DrainAsync"/>, then dispose the listener.</remarks>
public sealed partial class RpcServer : IConnectionHandler, IRenewingHandler
{
    // An idle connection takes about 48 KiB, so idle ones can use two thirds of the memory.
    private const int ConnectionBytes = 72 << 10;

    private readonly ConcurrentDictionary<ITransportConnection, ServerConnection> _connections = new();
    private readonly ClientLimit _admission;
    private readonly LogLimiter _admissionLog;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _drainStarted = new();
    private readonly ConnectionAge _age;
    private volatile RpcLimits _limits;
    private volatile bool _isUnhealthy;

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
        _logger = SafeLogger.Create<RpcServer>(loggerFactory);
        _time = timeProvider ?? TimeProvider.System;
        _age = new ConnectionAge(options.MaxConnectionAge ?? Timeout.InfiniteTimeSpan, _time);
        Gate = new ServerGate(options.MaxConcurrentCalls);
        Memory = new MemoryGate(_time, _logger);
        var callers = new CallerKeys(options.CallerKey);
        if (options.HasChangingLimits || services.Methods.Any(static m => m.Load.Slots is not null))
        {
            Slots = new SlotGate(Gate, callers, _time, _logger);
        }

        Dispatcher = new Dispatcher(options, new CallAdmission(Memory, Slots, _time, _logger), _time, _logger);
        LocalDoor = new LocalDoor(Dispatcher, Gate, Memory);
        ViolationLog = new LogLimiter(_time, TimeSpan.FromSeconds(1));
        Methods = new MethodFinder(services, options.Serializers, _time, _logger);
        var memory = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        Arriving = new ArrivingMessages(Math.Min(options.MaxArrivingBytes, options.Memory.LargestLimit / 2), _time, _logger);
        _admission = new ClientLimit(options.MaxConnections ?? (int)Math.Min(memory / ConnectionBytes, int.MaxValue));
        MemoryMetrics.Add(options.Memory);
        LoadMetrics.Add(Gate, [.. services.Methods]);
        _admissionLog = LogLimiter.ForCalls(_time);

        services.CreateValidators?.Invoke();
        var pipelines = new FilterPipelines(options.Filters);
        var unfiltered = new FilterPipelines([]);
        foreach (var method in services.Methods)
        {
            var guard = options.CreateGuard?.Invoke(method)
                ?? (options.Authorize?.Invoke(method.Descriptor) is { } check ? new CallGuard(check) : null);
            method.Compose(method.IsBuiltIn ? unfiltered : pipelines, guard);
            var isControlled = options.OverloadControl && method is { IsBuiltIn: false, Load.OwnSlots: null };
            method.Overload = isControlled ? new OverloadGate(method, callers, _time, _logger) : null;
            method.NullMemberLog = Dispatcher.NullMemberLog;
        }

        if (Slots is not null)
        {
            Slots.Announce(services.Methods);
            foreach (var method in Slots.CreateMethods())
            {
                // Only an authorized call gets a ticket, so the ticket is the credential.
                method.Compose(unfiltered, guard: null);
                services.Replace(method);
            }
        }
    }

    /// <inheritdoc/>
    public SslApplicationProtocol ApplicationProtocol => RpcProtocol.Alpn;

    /// <summary>
    /// The number of running calls on all connections. Calls to RpcNet's own services ("rpcnet.…"), such as streams of load reports, don't
    /// count.
    /// </summary>
    public int CallsInFlight => Gate.CallsInFlight;

    /// <summary>Cancelled when the server starts to drain, so that handlers can end streams that would otherwise run forever.</summary>
    public CancellationToken DrainStarted => _drainStarted.Token;

    /// <summary>The number of open connections.</summary>
    public int Connections => _connections.Count;

    internal IEnumerable<ServerConnection> OpenConnections => _connections.Values;

    internal Dispatcher Dispatcher { get; }

    internal ServerGate Gate { get; }

    internal MemoryGate Memory { get; }

    /// <summary>Null if no method can have a stated limit.</summary>
    internal SlotGate? Slots { get; }

    internal LocalDoor LocalDoor { get; }

    /// <summary>The limits of new connections.</summary>
    internal RpcLimits Limits => _limits;

    /// <summary>The messages that are still arriving.</summary>
    internal ArrivingMessages Arriving { get; }

    internal RpcServiceMap Services { get; }

    internal bool IsUnhealthy => _isUnhealthy;

    internal RpcServerOptions Options { get; }

    /// <summary>Lets a client tell a broken connection from a restart.</summary>
    internal long Id { get; } = IssuedTicket.CreateId();

    /// <summary>The host that the server belongs to; null for a server that takes everyone's calls at once.</summary>
    internal LocalHost? Host { get; init; }

    internal SilentClients SilentClients { get; } = new();

    internal LogLimiter ViolationLog { get; }

    internal MethodFinder Methods { get; }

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
        Gate.MaxConcurrentCalls = maxConcurrentCalls;
    }

    /// <inheritdoc/>
    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var address = connection.RemoteEndPoint.Address;
        if (await TryAdmitAsync(address).ConfigureAwait(false) is { } reason)
        {
            _admissionLog.Log(count => LogConnectionRefused(_logger, connection.RemoteEndPoint, reason, count));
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
            serving.Left.SetResult();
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
        return await DrainDoorsAsync(reason, timeout, includesOwnHost: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>As <see cref="DrainAsync"/>, but the server's own host can still call it.</summary>
    internal Task<bool> DrainOthersAsync(string reason, TimeSpan timeout, CancellationToken cancellationToken) =>
        DrainDoorsAsync(reason, timeout, includesOwnHost: false, cancellationToken);

    /// <inheritdoc cref="ConnectionAge.Draw"/>
    internal TimeSpan DrawConnectionAge() => _age.Draw();

    /// <summary>Follows a change of the methods' limits. Clients must know which methods have one.</summary>
    internal void OnLimitsChanged()
    {
        if (Slots!.Announce(Services.Methods))
        {
            foreach (var connection in _connections.Values)
            {
                connection.AnnounceLimits(Slots.Settings);
            }
        }
    }

    /// <summary>Tells the clients whether to prefer other servers. The server still runs every call that it gets.</summary>
    internal void SetUnhealthy(bool isUnhealthy)
    {
        if (Interlocked.Exchange(ref _isUnhealthy, isUnhealthy) != isUnhealthy)
        {
            foreach (var connection in _connections.Values)
            {
                connection.AnnounceHealth();
            }
        }
    }

    void IRenewingHandler.AskToReconnect(ITransportConnection connection, string reason) =>
        _connections.GetValueOrDefault(connection)?.AskToReconnect(reason);

    /// <returns>Why there's no room for a client, or null.</returns>
    private async ValueTask<string?> TryAdmitAsync(IPAddress address)
    {
        if (_admission.TryEnter(address) is not { } reason)
        {
            return null;
        }

        var silent = SilentClients.TakeOldest(_admission.IsNetworkFull(address) ? address : null);
        if (silent is null || !_connections.TryGetValue(silent, out var evicted))
        {
            return reason;
        }

        await evicted.CloseAsync(RpcErrorCode.NoError).ConfigureAwait(false);
        await evicted.Left.Task.WaitAsync(ServerTimeouts.ClientClose, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _admission.TryEnter(address);
    }

    private async Task<bool> DrainDoorsAsync(string reason, TimeSpan timeout, bool includesOwnHost, CancellationToken cancellationToken)
    {
        Gate.StartDrain(reason, includesOwnHost);
        Slots?.OnDrainStarted();
        await _drainStarted.CancelAsync().ConfigureAwait(false);
        using var limit = new CancellationTokenSource(timeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        using var notice = DrainNotice.Schedule(CountCalls, timeout, _time, _logger);
        var drains = _connections.Values.Select(c => c.DrainAsync(reason, linked.Token));
        var drained = await Task.WhenAll(includesOwnHost ? drains.Append(LocalDoor.DrainAsync(linked.Token)) : drains).ConfigureAwait(false);
        return Array.TrueForAll(drained, static d => d);
    }

    private IEnumerable<(string Method, int Calls)> CountCalls() =>
        Services.Methods.Where(static m => !m.IsBuiltIn).Select(static m => (m.Descriptor.FullName, m.Load.InFlight));

    [LoggerMessage(1113, LogLevel.Warning,
        "Refused a connection from {RemoteEndPoint}: {Reason} (RpcNet:Server:MaxConnections) ({Suppressed} similar messages suppressed)")]
    private static partial void LogConnectionRefused(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);
}
