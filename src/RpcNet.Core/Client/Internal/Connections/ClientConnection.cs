using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Client.Internal;

/// <summary>
/// One connection of a channel. It opens the connection, reads the server's streams, and handles GOAWAY and failure.
/// <see cref="LaneCalls"/> and <see cref="StreamCalls"/> own the calls. Any thread may use it.
/// </summary>
internal sealed partial class ClientConnection : IMeasuredConnection
{
    private readonly ITransportConnection _transport;
    private readonly RpcChannelOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StallMonitor _stalls;
    private readonly MemoryAccount _memory;
    private readonly ConnectionStatus _status;
    private readonly DrainWatch _drain;
    private readonly LateFrameCounter _lateFrames;
    private readonly CallTable _table = new();
    private readonly ClientLanes _lanes;
    private readonly LaneRoom _room;
    private readonly LargeResponses _largeResponses;
    private readonly LaneCalls _laneCalls;

    [SuppressMessage("Usage", "CA2213", Justification = "Another thread may still be cancelling it during disposal, and it has no timer to free.")]
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource<PeerSettings> _peerSettings = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<Task, byte> _readers = new();
    private ControlStream? _control;
    private Task _accepting = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private volatile bool _isServerUnhealthy;
    private long _closeCode = RpcErrorCode.NoError;

    // These need the server's SETTINGS. They exist before any call, but a failure or GOAWAY can come earlier.
    private NegotiatedSettings _settings = null!;
    private StreamCalls _streamCalls = null!;
    private UnarySender _unarySender = null!;

    private ClientConnection(ITransportConnection transport, RpcChannelOptions options, TimeProvider time, ILogger logger)
    {
        _transport = transport;
        _options = options;
        _time = time;
        _logger = logger;
        _stalls = StallMonitor.For(time);
        _memory = new MemoryAccount(options.Memory);
        Silence = new Silence(time, MoveCalls);
        Pauses = new PauseTolerance(transport, options.PauseTimeout, time);
        _status = new ConnectionStatus(options.EndPoint, Silence, _ended.Token);
        _drain = new DrainWatch(IsDrained);
        _lateFrames = new LateFrameCounter(logger);
        _lanes = new ClientLanes(transport, time);
        _room = new LaneRoom(_table, _status, _drain);
        _largeResponses = new LargeResponses(_table, _memory, _drain, _lateFrames, time);
        _laneCalls = new LaneCalls(_table, _room, _largeResponses, _status, _drain, _lateFrames, _stalls);
    }

    public ITransportConnection Transport => _transport;

    public PauseTolerance Pauses { get; }

    public Silence Silence { get; }

    public PeerSettings Peer => _settings.Peer;

    /// <inheritdoc cref="ConnectionStatus.Ended"/>
    public CancellationToken Ended => _status.Ended;

    /// <inheritdoc cref="ConnectionStatus.IsUsable"/>
    public bool IsUsable => _status.IsUsable;

    /// <inheritdoc cref="ConnectionStatus.IsReady"/>
    public bool IsReady => _status.IsReady;

    /// <inheritdoc cref="ConnectionStatus.HasCrashed"/>
    public bool HasCrashed => _status.HasCrashed;

    /// <inheritdoc cref="ConnectionStatus.GoAwayReason"/>
    public string? GoAwayReason => _status.GoAwayReason;

    /// <inheritdoc cref="LaneRoom.CallsInFlight"/>
    public int CallsInFlight => _room.CallsInFlight;

    int IMeasuredConnection.Calls => CallsInFlight + _streamCalls.Count;

    TransportPath IMeasuredConnection.Path => _transport.Path;

    public int Lanes => _lanes.Count;

    /// <summary>Bytes of requests that are queued in the lanes.</summary>
    public long QueuedBytes => _lanes.QueuedBytes;

    /// <summary>Frames received for calls that had already ended.</summary>
    public long LateFrames => _lateFrames.Count;

    /// <summary>The memory used by the lanes' queues.</summary>
    public long LaneBufferBytes => _lanes.BufferBytes;

    /// <summary>Called once when the connection accepts no more calls: it has ended, or the server sent GOAWAY.</summary>
    public Action<ClientConnection>? Retired { get; set; }

    /// <summary>Whether the server has last said that one of its health checks fails.</summary>
    public bool IsServerUnhealthy => _isServerUnhealthy;

    /// <summary>Called when <see cref="IsServerUnhealthy"/> may have changed.</summary>
    public Action? HealthChanged { get; set; }

    /// <summary>Starts to use a new transport connection. Completes when the server's SETTINGS have arrived.</summary>
    /// <exception cref="TransportException">The connection ended in the meantime.</exception>
    /// <param name="transport">The connection.</param>
    /// <param name="options">The channel's options.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="cancellationToken">Cancels the start and closes the connection.</param>
    public static async Task<ClientConnection> StartAsync(
        ITransportConnection transport,
        RpcChannelOptions options,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken)
    {
        var connection = new ClientConnection(transport, options, time, logger);
        try
        {
            await connection.OpenAsync(cancellationToken).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            await connection.CloseAsync($"The connection to {options.EndPoint} wasn't established.").ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns whether a call is in flight, or has ended since this was last asked.</summary>
    public bool TakeActivity()
    {
        var isBusy = !IsDrained();
        return _drain.TakeEndedCall() || isBusy;
    }

    /// <inheritdoc cref="UnarySender.TryStart"/>
    public bool TryStart<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, in TRequest request, in CallSetup setup, IStreamPool pool, TimeSpan? timeout,
        CancellationToken cancellationToken, out ValueTask<AttemptResult<TResponse>> response, out bool tookSlot) =>
        _unarySender.TryStart(method, request, setup, pool, timeout, cancellationToken, out response, out tookSlot);

    /// <inheritdoc cref="UnarySender.WaitForCapacityAsync"/>
    public ValueTask WaitForCapacityAsync(CancellationToken cancellationToken) => _unarySender.WaitForCapacityAsync(cancellationToken);

    /// <inheritdoc cref="LaneRoom.WakeNextWaiter"/>
    public void WakeNextWaiter() => _room.WakeNextWaiter();

    /// <summary>The calls that have a stream of their own.</summary>
    public StreamCalls Streams => _streamCalls;

    /// <summary>Ends the calls that a filter chooses with Unavailable, and cancels them at the server. The connection stays open.</summary>
    public void Recall(Func<ICallOwner, bool> filter, string message)
    {
        _laneCalls.Recall(filter, message);
        _streamCalls.Recall(filter, message);
        _drain.OnCallEnded();
    }

    /// <summary>Closes the connection. Calls in flight fail with <paramref name="message"/>.</summary>
    public async ValueTask CloseAsync(string message)
    {
        var code = Volatile.Read(ref _closeCode);
        ConnectionMetrics.Client.Remove(this);
        Fail(Faults.Unavailable(message, mayHaveExecuted: true));
        await _transport.CloseAsync(code).ConfigureAwait(false);
        await Pauses.DisposeAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        await _following.ConfigureAwait(false);
        await Task.WhenAll(_readers.Keys).ConfigureAwait(false);
        await _lanes.DisposeAsync().ConfigureAwait(false);
        if (_control is not null)
        {
            await _control.DisposeAsync().ConfigureAwait(false);
        }

        _laneCalls.Dispose();
        await _transport.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Stops accepting calls, as if the server had sent GOAWAY.</summary>
    public void StandDown(string reason = "another connection has replaced this one")
    {
        _status.GoAway(reason);
        Retire();
    }

    /// <summary>Waits until all calls have ended or the connection is lost. Call it after the connection stopped accepting calls.</summary>
    public Task WaitUntilDrainedAsync(CancellationToken cancellationToken) => _drain.WaitAsync(cancellationToken);

    /// <summary>Whether a caller still waits. An abandoned call keeps its slot until the server confirms its end.</summary>
    public bool HasWaitingCalls() => _streamCalls.Count > 0 || _largeResponses.HasWaitingCalls();

    // No more terminal frames arrive on a lost connection, so its slots never become free.
    private bool IsDrained() => _status.Failure is not null || (_table.Used == 0 && _streamCalls.Count == 0 && _largeResponses.IsEmpty);

    private void FailTransport(Exception error) => Fail(Faults.Unavailable(_status.DescribeLoss(error), mayHaveExecuted: true, error));

    /// <summary>Ends the connection and fails all of its calls.</summary>
    private void Fail(RpcFaultException failure)
    {
        if (!_status.TryFail(failure))
        {
            return;
        }

        // First stop sending, so that requests that are unsent now are certain not to run.
        _lanes.Abort(failure);
        Silence.Close();
        _memory.Dispose();
        _peerSettings.TrySetException(failure);

        // If opening has failed before it waited for them, nobody else sees that.
        _ = _peerSettings.Task.Exception;
        _laneCalls.FailAll(failure);
        Retire();
        try
        {
            _ended.Cancel();
        }
        catch (AggregateException e)
        {
            LogCancellationFailed(_logger, e);
        }
    }

    /// <summary>Stops accepting calls, and wakes the waiters so that they use another connection.</summary>
    private void Retire()
    {
        WakeAllWaiters();
        _drain.OnCallEnded();
        Retired?.Invoke(this);
        Silence.Wake();
    }

    private void WakeAllWaiters()
    {
        _streamCalls?.Interrupt();
        _room.WakeAllWaiters();
    }

    private void OnPeerChanged(PeerState state)
    {
        Silence.Set(state);
        if (!IsReady)
        {
            WakeAllWaiters();
        }
    }

    private void MoveCalls()
    {
        if (Silence.IsSilent)
        {
            WakeAllWaiters();
            Recall(static call => call.CanMove(), $"The server at {_options.EndPoint} has stopped answering.");
        }
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        _accepting = AcceptStreamsAsync();
        var settings = PeerSettings.From(_options.Limits, _options.Compression) with
        {
            HostId = _options.HostId,
            Member = MemberHashes.Of(_options.Host?.ClusterName, nodeId: null),
            MemberId = _options.Host?.MemberId,
            Pauses = Pauses.Settings,
            Clock = new WireClock(_stalls).Now,
        };
        _control = await ControlStream.OpenAsync(_transport, settings, cancellationToken).ConfigureAwait(false);
        var peer = await _peerSettings.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        await Pauses.AttachAsync(peer.Pauses, cancellationToken).ConfigureAwait(false);
        Pauses.WatchSleep(peer.PauseTimeout);
        _status.ServerProcess = peer.Process;
        _settings = new NegotiatedSettings(_options.Limits, _options.Compression, peer, peerIsServer: true, _logger);
        _table.Open(_settings.CallCapacity);
        await _lanes.OpenAsync(_settings.Lanes, _options.Limits.LaneQueueBytes, _memory, FailTransport, cancellationToken)
            .ConfigureAwait(false);
        var requests = new RequestWriter(_settings, _options, _stalls);
        var responses = new ResponseReader(_settings, _options, _memory);
        _streamCalls = new StreamCalls(_transport, _status, _drain, requests, responses, _settings);
        _unarySender = new UnarySender(_lanes, _room, _laneCalls, _streamCalls, _settings, requests, responses);
        _following = PeerStatus.FollowAsync(PeerStatus.HopsOf(_transport), OnPeerChanged, Ended);
        ConnectionMetrics.Client.Add(this);
        if (_status.Failure is { } failure)
        {
            throw failure;
        }
    }

    private async Task AcceptStreamsAsync()
    {
        try
        {
            while (true)
            {
                var stream = await _transport.AcceptStreamAsync(CancellationToken.None).ConfigureAwait(false);
                var reading = ReadStreamAsync(stream);
                if (!reading.IsCompleted)
                {
                    _readers[reading] = 0;
                    _ = reading.ContinueWith(
                        static (task, readers) => ((ConcurrentDictionary<Task, byte>)readers!).TryRemove(task, out _),
                        _readers, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
                }
            }
        }
        catch (Exception e)
        {
            FailTransport(e);
        }
    }

    /// <summary>
    /// Reads one stream that the server opened. A failure ends the connection, unless it's an expected end of the stream.
    /// </summary>
    private async Task ReadStreamAsync(ITransportStream stream)
    {
        await using (stream.ConfigureAwait(false))
        {
            try
            {
                if (stream.CanWrite)
                {
                    throw new RpcProtocolException("The server opened a bidirectional stream; only clients do.");
                }

                using var reader = new FrameReader(stream, _options.Limits.MetadataBytes, PeerSettings.MaxBytes) { Memory = _memory };
                switch (await ReadTypeAsync(reader).ConfigureAwait(false))
                {
                    case StreamType.Control:
                        await ReadControlAsync(reader).ConfigureAwait(false);
                        break;
                    case StreamType.Lane:
                        reader.MaxPayloadBytes = _options.Limits.InlinePayloadBytes;
                        await reader.ReadVarIntAsync(CancellationToken.None).ConfigureAwait(false);
                        await ReadLaneAsync(reader).ConfigureAwait(false);
                        break;
                    case StreamType.LargeResponse:
                        reader.MaxPayloadBytes = _options.Limits.MessageBytes;
                        await _largeResponses.ReadAsync(stream, reader).ConfigureAwait(false);
                        break;
                    default:
                        stream.AbortRead(RpcErrorCode.NoError);
                        break;
                }
            }
            catch (RpcProtocolException e)
            {
                LogProtocolViolation(_logger, _options.EndPoint.ToString()!, e.Message);

                // Failing makes the owner close the connection too, and it may be first.
                Volatile.Write(ref _closeCode, e.ErrorCode);
                Fail(Faults.Unavailable($"The server at {_options.EndPoint} violated the protocol: {e.Message}", mayHaveExecuted: true, e));
                await _transport.CloseAsync(e.ErrorCode).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                var isReset = e is TransportException { Error: TransportError.StreamAborted } reset
                    && !StreamMemory.IsDroppedByPeer(reset);
                Interlocked.CompareExchange(
                    ref _closeCode, isReset ? RpcErrorCode.ProtocolViolation : RpcErrorCode.InternalError, RpcErrorCode.NoError);
                FailTransport(e);
                await _transport.CloseAsync(Volatile.Read(ref _closeCode)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Reads the stream's type; null if the stream was reset first, because QUIC then discards unread data. Only large responses may be
    /// reset, and their calls get a FAULT on the lane.
    /// </summary>
    private static async ValueTask<long?> ReadTypeAsync(FrameReader reader)
    {
        try
        {
            return await reader.ReadVarIntAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (TransportException e) when (e.Error == TransportError.StreamAborted)
        {
            return null;
        }
    }

    private async Task ReadControlAsync(FrameReader reader)
    {
        while (await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false) is { } frame)
        {
            switch (frame.Header.Type)
            {
                case FrameType.Settings:
                    var settings = PeerSettings.Read(frame.Payload);
                    _isServerUnhealthy = settings.IsUnhealthy;
                    if (!_peerSettings.TrySetResult(settings) && _status.Failure is null)
                    {
                        throw new RpcProtocolException("The server sent SETTINGS twice.");
                    }

                    break;
                case FrameType.Limits when _peerSettings.Task is { IsCompletedSuccessfully: true, Result.Slots: { } slots }:
                    slots.Extend(PeerSettings.Read(frame.Payload).Slots);
                    break;
                case FrameType.Health:
                    _isServerUnhealthy = PeerSettings.Read(frame.Payload).IsUnhealthy;
                    HealthChanged?.Invoke();
                    break;
                case FrameType.GoAway when GoAwayReason is null:
                    var reason = Encoding.UTF8.GetString(frame.Payload.Span);
                    _status.GoAway(reason);
                    LogGoAway(_logger, _options.EndPoint.ToString()!, reason);
                    Retire();
                    break;
            }
        }

        throw new RpcProtocolException("The server ended its control stream.");
    }

    private async Task ReadLaneAsync(FrameReader reader)
    {
        reader.AllowInlineReads();
        try
        {
            do
            {
                var receivedAt = _time.GetTimestamp();
                while (reader.TryRead(out var frame))
                {
                    _laneCalls.OnFrame(frame, receivedAt);
                }
            }
            while (await reader.FillAsync(CancellationToken.None).ConfigureAwait(false));
        }
        catch (Exception e) when (e is RpcProtocolException || e.IsOutOfMemory())
        {
            // Ending the connection runs user code, which must not run on the QUIC engine's thread.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            throw;
        }

        throw new RpcProtocolException("The server ended a lane.");
    }

    [LoggerMessage(1001, LogLevel.Warning, "The server at {EndPoint} violated the protocol: {Reason}")]
    private static partial void LogProtocolViolation(ILogger logger, string endPoint, string reason);

    [LoggerMessage(1004, LogLevel.Error, "A callback failed after a connection had ended")]
    private static partial void LogCancellationFailed(ILogger logger, Exception exception);

    [LoggerMessage(1002, LogLevel.Information, "The server at {EndPoint} stopped accepting calls: {Reason}")]
    private static partial void LogGoAway(ILogger logger, string endPoint, string reason);
}
