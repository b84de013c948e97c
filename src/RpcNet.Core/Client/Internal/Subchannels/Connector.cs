using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Framing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Client.Internal;

/// <summary>
/// Keeps one connection to a server up. It connects on first use, reconnects with exponential back-off and jitter, and shares each attempt among
/// all callers.
/// </summary>
internal sealed partial class Connector(
    ITransport transport, RpcChannelOptions options, TimeProvider time, RandomSource random, StateChanges changes, ILogger logger)
{
    /// <summary>If a server sends GOAWAY sooner than this after connecting, the channel backs off before it reconnects.</summary>
    private static readonly TimeSpan MinLifetime = TimeSpan.FromSeconds(1);

    /// <summary>The longest backoff while calls are waiting for this server because there's no other.</summary>
    public static readonly TimeSpan UrgentBackOff = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly BackgroundTasks _background = new();

    /// <summary>Replaced connections whose calls are still running.</summary>
    private readonly List<ClientConnection> _draining = [];
    private readonly CancellationTokenSource _disposing = new();
    private volatile ClientConnection? _ready;
    private Task<ClientConnection>? _connecting;
    private RpcFaultException? _lastFailure;
    private long _retryAt;
    private long _attemptedAt;
    private long _readySince;
    private int _failures;
    private bool _disposed;
    private long _unansweredUntil;

    /// <summary>Whether the last connection was lost or closed by the server. One that was idle or outdated doesn't count.</summary>
    private bool _hasLostConnection;
    private Task? _disposal;
    private string? _closeReason;

    /// <summary>The connection, if it's ready for new calls; otherwise null.</summary>
    public ClientConnection? Ready => _ready is { IsReady: true, Pauses.MayBeForgotten: false } ready ? ready : null;

    /// <summary>As <see cref="Ready"/>, but also while the server is silent.</summary>
    public ClientConnection? Usable => _ready is { IsUsable: true } usable ? usable : null;

    /// <summary>Why the last try to connect has failed; null if it hasn't.</summary>
    public RpcFaultException? LastFailure => _lastFailure;

    /// <inheritdoc cref="ISubchannel.IsKnownDown"/>
    public bool IsKnownDown =>
        Usable is null && (_hasLostConnection || (_lastFailure is { } failure && !Faults.IsUnanswered(failure)));

    /// <inheritdoc cref="ISubchannel.IsUnanswered"/>
    public bool IsUnanswered => _lastFailure is not null && !IsKnownDown && time.GetTimestamp() < _unansweredUntil;

    /// <inheritdoc cref="ISubchannel.CrashedAt"/>
    public TimeSpan? CrashedAt { get; private set; }

    /// <inheritdoc cref="ISubchannel.FailingSince"/>
    public TimeSpan? FailingSince { get; private set; }

    /// <inheritdoc cref="ISubchannel.IsServersOwnAddress"/>
    public bool IsServersOwnAddress { get; private set; }

    /// <summary>Whether even an urgent call would get the last failure instead of a new attempt to connect.</summary>
    public bool IsBackingOff =>
        _lastFailure is not null && time.GetTimestamp() < _retryAt && time.GetElapsedTime(_attemptedAt) < UrgentBackOff;

    /// <inheritdoc cref="ISubchannel.WatchHealth"/>
    public Action? HealthChanged { get; set; }

    /// <summary>Called when a connection has become ready, and when one of its streams has ended.</summary>
    public Action? StreamsFreed { get; set; }

    /// <summary>Whether a connection stays open without calls.</summary>
    public bool StaysOpen { get; init; }

    /// <inheritdoc cref="ISubchannel.WasIdle"/>
    public bool WasIdle { get; private set; }

    private PendingDials Dials => field ??= new PendingDials(
        () => new Dial(transport, options, time, logger) { MayBeLate = true, LastFailure = _lastFailure, OnAccepted = NoteRoute },
        options.ConnectTimeout, _background, time);

    private Bypass Bypass => field ??= new Bypass(token => EstablishAsync(isQuicRequired: false, token), ReplaceAsync, _background, time);

    /// <summary>Returns a connector whose connection takes new calls, now or after a silence.</summary>
    public static Connector? FindOpen(Connector[] connectors) => Array.Find(connectors, static c => c.Usable is not null);

    /// <summary>Returns the connection, and connects first if necessary.</summary>
    /// <param name="wait">How long to try.</param>
    /// <exception cref="RpcFaultException">Unavailable; nothing was executed.</exception>
    /// <exception cref="ObjectDisposedException">The channel has been disposed.</exception>
    public async ValueTask<ClientConnection> GetAsync(ConnectionWait wait, CancellationToken cancellationToken)
    {
        var waitForReady = wait == ConnectionWait.UntilReady;
        while (true)
        {
            if (Ready is { } ready)
            {
                return ready;
            }

            var (connecting, pause, failure) = StartOrJoin(isUrgent: waitForReady);
            if (wait == ConnectionWait.None)
            {
                return Ready ?? throw (_lastFailure is { } last ? Copy(last) : Faults.Unavailable($"The connection to {options.EndPoint} was lost.", mayHaveExecuted: false));
            }

            if (FindSilenceEnd() is { } silence)
            {
                await silence.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            if (connecting is null)
            {
                if (!waitForReady)
                {
                    throw Copy(failure!);
                }

                // Task.Delay would report the cancellation through the thread pool.
                await Task.Delay(Timestamps.RoundUp(pause), time, CancellationToken.None)
                    .WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            try
            {
                return await connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException e) when (!waitForReady)
            {
                throw Copy(e);
            }
            catch (RpcFaultException)
            {
                // The loop waits for the next attempt.
            }
        }
    }

    /// <inheritdoc cref="ISubchannel.StartConnecting"/>
    public PendingConnection? StartConnecting(bool isUrgent)
    {
        if (Usable is { Pauses.MayBeForgotten: false })
        {
            return FindSilenceEnd() is { } silence ? new(silence, StartedAt: null) : null;
        }

        lock (_gate)
        {
            return !_disposed && StartOrJoin(isUrgent).Connecting is { IsCompleted: false } connecting
                ? new(connecting, _attemptedAt, _lastFailure)
                : null;
        }
    }

    /// <inheritdoc cref="ISubchannel.Recall"/>
    public void Recall(Func<ICallOwner, bool> filter, string? reason)
    {
        ClientConnection?[] connections;
        lock (_gate)
        {
            connections = [_ready, .. _draining];
        }

        foreach (var connection in connections)
        {
            connection?.Recall(filter, DescribeClose(reason));
        }
    }

    /// <summary>Closes the connection permanently.</summary>
    /// <param name="reason">The reason that calls in flight and later calls report; null when the channel was disposed by its user.</param>
    public ValueTask CloseAsync(string? reason)
    {
        lock (_gate)
        {
            if (_disposal is null)
            {
                _disposed = true;
                _closeReason = reason;
                _disposal = DisposeCoreAsync();
            }

            return new ValueTask(_disposal);
        }
    }

    /// <summary>Returns what a call waits for while the server doesn't answer; null at other times.</summary>
    private Task? FindSilenceEnd()
    {
        if (Usable is not { IsReady: false } current)
        {
            return null;
        }

        lock (_gate)
        {
            return _disposed ? current.Silence.Changed : Bypass.StartOrJoin(current);
        }
    }

    private async Task DisposeCoreAsync()
    {
        Task<ClientConnection>? connecting;
        lock (_gate)
        {
            connecting = _connecting;
        }

        await _disposing.CancelAsync().ConfigureAwait(false);
        if (connecting is not null)
        {
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Dials.Clear();
        if (_ready is { } ready)
        {
            await ready.CloseAsync(ClosedMessage).ConfigureAwait(false);
        }

        await _background.WhenDoneAsync().ConfigureAwait(false);
        _disposing.Dispose();
    }

    private void NoteRoute(ITransportConnection connection) =>
        IsServersOwnAddress = connection is TcpConnection { IsServersOwnAddress: true };

    private string ClosedMessage => DescribeClose(_closeReason);

    private string DescribeClose(string? reason) => reason is null
        ? $"The channel to {options.EndPoint} was disposed."
        : $"The connection to {options.EndPoint} was closed: {reason}.";

    private static RpcFaultException Copy(RpcFaultException failure) =>
        Faults.Unreachable(failure.Message, failure.InnerException);

    private (Task<ClientConnection>? Connecting, TimeSpan Pause, RpcFaultException? Failure) StartOrJoin(bool isUrgent)
    {
        lock (_gate)
        {
            if (_disposed)
            {
                throw _closeReason is null
                    ? new ObjectDisposedException(nameof(RpcChannel))
                    : Faults.Unavailable(ClosedMessage, mayHaveExecuted: false);
            }

            ClientConnection? overslept = null;
            if (_ready is { } current)
            {
                // Connected since the caller checked.
                if (current is { IsUsable: true, Pauses.MayBeForgotten: false })
                {
                    return (Task.FromResult(current), default, null);
                }

                if (current.IsUsable)
                {
                    overslept = current;
                    SetAside(current);
                }
                else
                {
                    // Its Retired callback hasn't run yet. Retire it first, so that state changes stay in order.
                    Retire(current);
                }
            }

            if (_connecting is not null)
            {
                return (_connecting, default, null);
            }

            var now = time.GetTimestamp();
            var pause = _lastFailure is null ? TimeSpan.Zero : time.GetElapsedTime(now, _retryAt);
            var urgentPause = UrgentBackOff - time.GetElapsedTime(_attemptedAt, now);
            var isEarly = isUrgent && urgentPause < pause && pause > TimeSpan.Zero && !Dial.IsRejection(_lastFailure);
            pause = isEarly ? urgentPause : pause;
            if (pause > TimeSpan.Zero)
            {
                return (null, pause, _lastFailure);
            }

            // An early try must not make the backoff of other calls grow faster.
            _failures = isEarly ? Math.Max(0, _failures - 1) : _failures;
            _attemptedAt = now;

            // The connection outlives the call that first needed it, so it must not capture that call's context.
            using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
            {
                _connecting = Task.Run(() => ConnectAsync(overslept));
            }

            _ = _connecting.ContinueWith(
                static task => task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            return (_connecting, default, null);
        }
    }

    private async Task<ClientConnection> ConnectAsync(ClientConnection? overslept)
    {
        lock (_gate)
        {
            changes.Add(RpcChannelState.Connecting, null);
        }

        changes.Raise();
        try
        {
            var connecting = overslept is null ? Dials.ConnectAsync(_disposing.Token) : RenewAsync(overslept);
            var connection = await connecting.ConfigureAwait(false);
            Adopt(connection);
            lock (_gate)
            {
                _draining.Remove(connection);
                _ready = connection;
                _readySince = time.GetTimestamp();
                _connecting = null;
                _lastFailure = null;
                FailingSince = null;
                changes.Add(RpcChannelState.Ready, null);
            }

            changes.Raise();
            Maintain(connection);
            return connection;
        }
        catch (Exception e)
        {
            var failure = e as RpcFaultException ?? Faults.Unreachable(
                _disposing.IsCancellationRequested ? ClosedMessage : $"Cannot connect to {options.EndPoint}: {Dial.Describe(e)}.",
                e);
            lock (_gate)
            {
                // A starting server may be ready at any moment, so the backoff doesn't grow. The timeout already spaces the attempts.
                _failures = e is TransportException { Error: TransportError.HandshakeTimeout } && Dials.LastWasAccepted ? 0 : _failures;
                _connecting = null;
                FailingSince ??= time.GetElapsedTime(0);
                Postpone(failure);
                changes.Add(RpcChannelState.TransientFailure, failure.Message);
            }

            changes.Raise();
            _background.Add(TakeLateConnectionAsync());
            throw failure;
        }
    }

    /// <summary>Replaces a connection that the server may have forgotten. Returns it if the server has no place for another.</summary>
    private async Task<ClientConnection> RenewAsync(ClientConnection overslept)
    {
        var connecting = Dials.ConnectAsync(_disposing.Token);
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Dial.IsRefusedAtLimit(connecting.Exception?.InnerException) && overslept.IsUsable)
        {
            overslept.Pauses.IgnorePastSleep();
            return overslept;
        }

        _background.Add(Task.Run(() => RetireAsync(overslept)));
        return await connecting.ConfigureAwait(false);
    }

    /// <summary>Uses a connection that comes after its callers have stopped waiting.</summary>
    private async Task TakeLateConnectionAsync()
    {
        if (await Dials.WaitForLateAsync().ConfigureAwait(false))
        {
            lock (_gate)
            {
                if (!_disposed && _ready is null && _connecting is null)
                {
                    _retryAt = time.GetTimestamp();
                    StartOrJoin(isUrgent: false);
                }
            }
        }
    }

    /// <summary>Precedes the first call on a connection.</summary>
    private void Adopt(ClientConnection connection)
    {
        connection.Retired = OnRetired;
        connection.Streams.Freed = StreamsFreed;
    }

    private void Maintain(ClientConnection connection)
    {
        connection.HealthChanged = HealthChanged;
        HealthChanged?.Invoke();
        StreamsFreed?.Invoke();
        if (!StaysOpen)
        {
            _background.Add(IdleWatch.RunAsync(connection, time));
        }

        if (!connection.IsUsable)
        {
            OnRetired(connection);
        }
        else if (connection.Transport.Path.QuicFailure is not null)
        {
            _background.Add(Task.Run(() => TryQuicAsync(connection)));
        }
        else
        {
            _background.Add(OutdatedWatch.RunAsync(connection));
        }
    }

    /// <summary>
    /// Tries QUIC again while a connection by TCP is in use. When it works, new calls go over the new connection, and those in flight finish on the
    /// old one.
    /// </summary>
    private async Task TryQuicAsync(ClientConnection current)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(current.Ended, _disposing.Token);
        while (current.IsUsable)
        {
            try
            {
                await Task.Delay(QuicAndTcpTransport.Memory, time, ended.Token).ConfigureAwait(false);
                var better = await EstablishAsync(isQuicRequired: true, CancellationToken.None).ConfigureAwait(false);
                await ReplaceAsync(current, better).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is TransportException or RpcFaultException)
            {
                LogStaysWithTcp(logger, options.EndPoint.ToString()!, Dial.Describe(e));
            }
        }
    }

    private async Task ReplaceAsync(ClientConnection current, ClientConnection better)
    {
        Adopt(better);
        bool isReplaced;
        lock (_gate)
        {
            isReplaced = !_disposed && _ready == current;
            if (isReplaced)
            {
                _draining.Add(current);
                _ready = better;
                _readySince = time.GetTimestamp();
            }
        }

        if (!isReplaced)
        {
            await better.CloseAsync(ClosedMessage).ConfigureAwait(false);
            return;
        }

        current.StandDown();
        Maintain(better);
        await RetireAsync(current).ConfigureAwait(false);
    }

    private async Task<ClientConnection> EstablishAsync(bool isQuicRequired, CancellationToken giveUp)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_disposing.Token, giveUp);
        var dial = new Dial(transport, options, time, logger) { IsQuicRequired = isQuicRequired, LastFailure = _lastFailure };
        return await dial.RunAsync(stop.Token).ConfigureAwait(false);
    }

    private void Postpone(RpcFaultException failure)
    {
        if (_lastFailure is null)
        {
            var hasLimit = options.PauseTimeout != Timeout.InfiniteTimeSpan;
            _unansweredUntil = hasLimit ? Timestamps.After(options.PauseTimeout, time, _attemptedAt) : long.MaxValue;
        }

        _lastFailure = failure;
        var pause = BackOff.Growing(options.MaxReconnectDelay / 100, _failures++, options.MaxReconnectDelay, random);
        _retryAt = time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);
    }

    private void OnRetired(ClientConnection connection)
    {
        lock (_gate)
        {
            if (!_disposed && ReferenceEquals(_ready, connection))
            {
                Retire(connection);
            }
        }

        HealthChanged?.Invoke();
        changes.Raise();
    }

    /// <summary>
    /// Stops using the connection for new calls, and disposes it when the calls in flight have ended. Called under the lock.
    /// </summary>
    private void Retire(ClientConnection connection)
    {
        SetAside(connection);
        _background.Add(Task.Run(() => RetireAsync(connection)));
    }

    /// <summary>Stops using the connection for new calls. Called under the lock.</summary>
    private void SetAside(ClientConnection connection)
    {
        WasIdle = connection.GoAwayReason == Faults.Idle;
        var isOutdated = WasIdle || OutdatedWatch.IsOutdated(connection) || connection.Pauses.MayBeForgotten;
        _hasLostConnection = !isOutdated;
        _ready = null;
        if (!isOutdated && connection.HasCrashed)
        {
            CrashedAt = time.GetElapsedTime(0);
        }

        // A busy client can become ready shortly before the connection's age is over.
        if (time.GetElapsedTime(_readySince) >= MinLifetime || isOutdated || connection.GoAwayReason == Faults.MaxAge)
        {
            _failures = 0;
            changes.Add(RpcChannelState.Idle, connection.GoAwayReason);
        }
        else if (connection.GoAwayReason is { } reason)
        {
            Postpone(Faults.Unavailable($"The server at {options.EndPoint} isn't accepting calls: {reason}", mayHaveExecuted: false));
            changes.Add(RpcChannelState.TransientFailure, reason);
        }
        else
        {
            changes.Add(RpcChannelState.Idle, null);
        }

        _draining.Add(connection);
    }

    private async Task RetireAsync(ClientConnection connection)
    {
        if (connection.IsUsable)
        {
            connection.StandDown();
        }

        // Let calls in flight finish. This side closes the connection, because only it knows when all responses have arrived.
        var drained = connection.WaitUntilDrainedAsync(_disposing.Token);

        // An agent must not hold its caller and its hub with calls that were abandoned, and a silent server may never end them.
        var interval = options.EndPoint is CarriedEndPoint || connection.Silence.IsSilent ? MinLifetime : Timeout.InfiniteTimeSpan;
        do
        {
            await drained.WaitAsync(interval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!drained.IsCompleted && connection.HasWaitingCalls());

        lock (_gate)
        {
            _draining.Remove(connection);
        }

        try
        {
            // Calls are still in flight only if the channel is being closed.
            await connection.CloseAsync(ClosedMessage).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            LogDisposalFailed(logger, options.EndPoint.ToString()!, e);
        }
    }

    [LoggerMessage(1006, LogLevel.Debug, "The connection to {EndPoint} stays with TCP: {Reason}")]
    private static partial void LogStaysWithTcp(ILogger logger, string endPoint, string reason);

    [LoggerMessage(1003, LogLevel.Error, "Disposing a connection to {EndPoint} failed")]
    private static partial void LogDisposalFailed(ILogger logger, string endPoint, Exception exception);
}
