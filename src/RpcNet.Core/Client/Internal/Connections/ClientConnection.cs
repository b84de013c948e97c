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

/// <summary>One connection of a channel: its lanes, calls in flight and control streams.</summary>
internal sealed partial class ClientConnection : IMeasuredConnection
{
    private readonly ITransportConnection _transport;
    private readonly RpcChannelOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly StallMonitor _stalls;
    private readonly DeadlineMonitor _deadlines;
    private readonly LaneChoice _laneChoice;

    [SuppressMessage("Usage", "CA2213", Justification = "Another thread may still be cancelling it during disposal, and it has no timer to free.")]
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource<PeerSettings> _peerSettings = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly RoomWaiters _roomWaiters = new();
    private readonly ConcurrentDictionary<Task, byte> _readers = new();
    private readonly Lock _largeGate = new();
    private readonly Dictionary<uint, LaneAttempt> _largeResponses = [];
    private readonly Dictionary<uint, ITransportStream> _responseStreams = [];
    private CallTable _calls = new(1);
    private ClientLane[] _lanes = [];
    private ControlStream? _control;
    private PeerSettings _peer = PeerSettings.Default;
    private Task _accepting = Task.CompletedTask;
    private Task _following = Task.CompletedTask;
    private volatile string? _goAway;
    private volatile bool _lost;
    private volatile bool _isServerUnhealthy;
    private bool _mayHaveYieldingCalls;
    private RpcFaultException? _failure;
    private bool _hasTimedOut;
    private long _lateFrames;
    private long _closeCode = RpcErrorCode.NoError;
    private int _streamCalls;
    private int _slotsOnStreams;
    private TaskCompletionSource? _drained;

    private ClientConnection(ITransportConnection transport, RpcChannelOptions options, TimeProvider time, ILogger logger)
    {
        _transport = transport;
        _options = options;
        _time = time;
        _logger = logger;
        _stalls = StallMonitor.For(time);
        _deadlines = new DeadlineMonitor(_stalls, Expire);
        Silence = new Silence(time, MoveCalls);
        _laneChoice = new LaneChoice(transport as IMeasuredPath, time);
        Pauses = new PauseTolerance(transport, options.PauseTimeout, time);
        Ended = _ended.Token;
        Memory = new MemoryAccount(options.Memory);
    }

    public ITransportConnection Transport => _transport;

    public PauseTolerance Pauses { get; }

    public Silence Silence { get; }

    public MemoryAccount Memory { get; }

    public RpcLimits Limits => _options.Limits;

    public PeerSettings Peer => _peer;

    /// <summary>Runs the completions of calls and their continuations.</summary>
    public DispatchQueue Dispatch { get; } = new();

    /// <summary>Cancelled when the connection has ended.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Whether new calls may start on this connection, now or after a silence.</summary>
    public bool IsUsable => _goAway is null && !_lost && Volatile.Read(ref _failure) is null;

    /// <summary>Whether new calls may start now.</summary>
    public bool IsReady => IsUsable && Silence.Changed is null;

    public RequestExtension Extension { get; private set; } = null!;

    public OpenStreams Streams { get; } = new();

    public ServerParameters Parameters { get; } = new();

    /// <summary>The server's reason for GOAWAY, or null.</summary>
    public string? GoAwayReason => _goAway;

    /// <summary>Calls in flight, including those on their own streams.</summary>
    public int AllCallsInFlight => CallsInFlight + Volatile.Read(ref _streamCalls);

    int IMeasuredConnection.Calls => AllCallsInFlight;

    TransportPath IMeasuredConnection.Path => _transport.Path;

    /// <summary>The limit for calls on lanes, and also for calls on their own streams.</summary>
    public int CallCapacity => _calls.Capacity;

    public int Lanes => _lanes.Length;

    /// <summary>Bytes of requests that are queued in the lanes.</summary>
    public long QueuedBytes => _lanes.Sum(static l => (long)l.Writer.QueuedBytes);

    /// <summary>Calls on lanes whose terminal frame hasn't arrived yet.</summary>
    public int CallsInFlight => Math.Max(0, _calls.Used - Volatile.Read(ref _slotsOnStreams));

    /// <summary>The largest payload that is sent on a lane.</summary>
    public int MaxInlineBytes { get; private set; }

    /// <summary>The largest message that the server accepts.</summary>
    public MessageLimit MessageLimit { get; private set; }

    public PayloadCompression Compression { get; private set; } = PayloadCompression.None;

    /// <summary>Frames received for calls that had already ended.</summary>
    public long LateFrames => Interlocked.Read(ref _lateFrames);

    /// <summary>The memory used by the lanes' queues.</summary>
    public long LaneBufferBytes => _lanes.Sum(static l => (long)l.Writer.BufferBytes);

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
        foreach (var lane in _lanes)
        {
            await lane.DisposeAsync().ConfigureAwait(false);
        }

        if (_control is not null)
        {
            await _control.DisposeAsync().ConfigureAwait(false);
        }

        _deadlines.Dispose();
        await _transport.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Stops accepting calls because there's a better connection, as if the server had sent GOAWAY.</summary>
    public void StandDown()
    {
        _goAway = "another connection has replaced this one";
        Retire();
    }

    /// <summary>Waits until all calls have ended or the connection is lost. Call it after the connection stopped accepting calls.</summary>
    public Task WaitUntilDrainedAsync(CancellationToken cancellationToken)
    {
        Interlocked.CompareExchange(ref _drained, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), null);
        OnCallEnded();
        return _drained.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Whether a caller still waits. An abandoned call keeps its slot until the server confirms its end.</summary>
    public bool HasWaitingCalls()
    {
        lock (_largeGate)
        {
            return _largeResponses.Count > 0 || Volatile.Read(ref _streamCalls) > 0 || _calls.HasActive;
        }
    }

    /// <summary>Counts a call on its own stream. Returns false when no new calls may start.</summary>
    public bool TryEnterStreamCall()
    {
        Interlocked.Increment(ref _streamCalls);
        MakeRoom();
        if (IsReady)
        {
            return true;
        }

        ExitStreamCall();
        return false;
    }

    public void ExitStreamCall()
    {
        Interlocked.Decrement(ref _streamCalls);
        OnCallEnded();
    }

    private void OnCallEnded()
    {
        if (Volatile.Read(ref _drained) is not { } drained)
        {
            return;
        }

        // No more terminal frames arrive on a lost connection, so its slots never become free.
        if (Volatile.Read(ref _failure) is not null)
        {
            drained.TrySetResult();
            return;
        }

        if (_calls.Used > 0 || Volatile.Read(ref _streamCalls) > 0)
        {
            return;
        }

        lock (_largeGate)
        {
            if (_largeResponses.Count > 0)
            {
                return;
            }
        }

        drained.TrySetResult();
    }

    /// <summary>Ends the connection and fails all of its calls.</summary>
    private void Fail(RpcFaultException failure)
    {
        if (Interlocked.CompareExchange(ref _failure, failure, null) is not null)
        {
            return;
        }

        // First stop sending, so that requests that are unsent now are certain not to run.
        foreach (var lane in _lanes)
        {
            lane.Writer.Abort(failure);
        }

        Silence.Close();
        Memory.Dispose();
        _peerSettings.TrySetException(failure);
        _calls.TakeAll(call => CompleteFailed(call, failure));
        List<LaneAttempt> large;
        lock (_largeGate)
        {
            large = [.. _largeResponses.Values];
            _largeResponses.Clear();
        }

        foreach (var call in large)
        {
            CompleteFailed(call, failure);
        }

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
        OnCallEnded();
        Retired?.Invoke(this);
        Silence.Wake();
    }

    public IRpcSerializer SerializerOf(RpcMethod method) => _options.SerializerOf(method);

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        _accepting = AcceptStreamsAsync();
        var settings = PeerSettings.From(Limits, _options.Compression) with
        {
            HostId = _options.HostId,
            Member = MemberHashes.Of(_options.Host?.ClusterName, nodeId: null),
            MemberId = _options.Host?.MemberId,
            Pauses = Pauses.Settings,
            Clock = new WireClock(_stalls).Now,
        };
        _control = await ControlStream.OpenAsync(_transport, settings, cancellationToken).ConfigureAwait(false);
        _peer = await _peerSettings.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        Extension = new RequestExtension(_peer, _options, _stalls);
        Parameters.ReadsArgumentForms = _peer.ReadsArgumentForms;
        await Pauses.AttachAsync(_peer.Pauses, cancellationToken).ConfigureAwait(false);
        _calls = new CallTable(Math.Clamp(Math.Min(Limits.CallsPerConnection, _peer.MaxCallsPerConnection), 1, 65_536));
        MaxInlineBytes = Math.Min(Limits.InlinePayloadBytes, _peer.MaxInlinePayloadBytes);
        MessageLimit = new MessageLimit(_peer.MaxMessageBytes, OfServer: true);
        Compression = PayloadCompression.Negotiate(_options.Compression, _peer, _logger);
        var lanes = new ClientLane[Math.Clamp(Limits.Lanes, 1, _peer.MaxLanes)];
        for (var i = 0; i < lanes.Length; i++)
        {
            lanes[i] = await ClientLane.OpenAsync(_transport, i, Limits.LaneQueueBytes, Memory, FailTransport, cancellationToken)
                .ConfigureAwait(false);
        }

        _lanes = lanes;
        _following = PeerStatus.FollowAsync(PeerStatus.HopsOf(_transport), OnPeerChanged, Ended);
        ConnectionMetrics.Client.Add(this);
        if (_failure is { } failure)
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

                using var reader = new FrameReader(stream, Limits.MetadataBytes, PeerSettings.MaxBytes) { Memory = Memory };
                switch (await ReadTypeAsync(reader).ConfigureAwait(false))
                {
                    case StreamType.Control:
                        await ReadControlAsync(reader).ConfigureAwait(false);
                        break;
                    case StreamType.Lane:
                        reader.MaxPayloadBytes = Limits.InlinePayloadBytes;
                        await reader.ReadVarIntAsync(CancellationToken.None).ConfigureAwait(false);
                        await ReadLaneAsync(reader).ConfigureAwait(false);
                        break;
                    case StreamType.LargeResponse:
                        reader.MaxPayloadBytes = Limits.MessageBytes;
                        await ReadLargeResponseAsync(stream, reader).ConfigureAwait(false);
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
                    if (!_peerSettings.TrySetResult(settings) && _failure is null)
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
                case FrameType.GoAway when _goAway is null:
                    _goAway = Encoding.UTF8.GetString(frame.Payload.Span);
                    LogGoAway(_logger, _options.EndPoint.ToString()!, _goAway);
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
                    OnLaneFrame(frame, receivedAt);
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
