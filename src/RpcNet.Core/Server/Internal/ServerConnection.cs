using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Queues;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>One connection of a server, from its control stream to its end.</summary>
internal sealed partial class ServerConnection : IMeasuredConnection
{
    // Small, since every idle connection has them.
    private readonly ConcurrentDictionary<long, ServerLane> _lanes = new(concurrencyLevel: 1, capacity: 3);
    private readonly BackgroundTasks _streams = new();
    private readonly CancellationTokenSource _callsEnded = new();
    private readonly ConnectionArrivals _arrivals;
    private readonly TaskCompletionSource<PeerSettings> _peerSettings = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConnectionGate _gate;
    private PauseTolerance? _pauses;
    private ControlStream? _control;
    private ClaimsIdentity? _identity;

    public ServerConnection(RpcServer server, ITransportConnection transport, TimeProvider time, ILogger logger)
    {
        Server = server;
        Memory = new MemoryAccount(server.Options.Memory);
        Limits = server.Limits;
        Member = MemberHashes.Of(server.Host?.ClusterName, server.Host?.MemberId);
        Transport = transport;
        IsOfAgent = server.Options.IsAgent?.Invoke(transport) == true;
        Time = time;
        Logger = logger;
        Dispatch = new DispatchQueue(time);
        Deadlines = new DeadlineMonitor(Stalls, Expire);
        _gate = new ConnectionGate(server, _peerSettings.Task, time);
        Calls = new ConnectionCalls(server.Gate, _gate, Limits.CallsPerConnection);
        ResponseStreams = new ResponseStreams(new LaneChoice(transport as IMeasuredPath, time));
        CallsEnded = _callsEnded.Token;
        _arrivals = new ConnectionArrivals(server.Arriving, transport.RemoteEndPoint)
        {
            Pauses = PauseAllowance.For(transport, server.Options.PauseTimeout),
        };
    }

    public RpcServer Server { get; }

    public ITransportConnection Transport { get; }

    public TimeProvider Time { get; }

    public StallMonitor Stalls => Server.Dispatcher.Stalls;

    public ILogger Logger { get; }

    public DeadlineMonitor Deadlines { get; }

    /// <summary>Runs the calls.</summary>
    public DispatchQueue Dispatch { get; }

    /// <summary>Null unless <see cref="StallMonitor.IsEnabled"/>.</summary>
    public ClientClock? ClientClock { get; private set; }

    public ConnectionCalls Calls { get; }

    /// <summary>It's never closed, because handlers can outlive the connection. Each call closes its own part.</summary>
    public MemoryAccount Memory { get; }

    public ResponseStreams ResponseStreams { get; }

    public RpcLimits Limits { get; }

    /// <summary>Which member the server is.</summary>
    public MemberHashes Member { get; }

    /// <summary>The client's SETTINGS. Known once the client can make calls.</summary>
    public PeerSettings Peer => _peerSettings.Task is { IsCompletedSuccessfully: true } known ? known.Result : default;

    /// <summary>Completes when the connection no longer counts against the server's limit.</summary>
    public TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsOfAgent { get; }

    public bool IsOfOwnHost => _gate.IsOwn;

    /// <summary>Equal for the connections of one client. Known once the client can make calls.</summary>
    public object Sender => field ??= _gate.HostId == 0 ? Transport.RemoteEndPoint : (Transport.RemoteEndPoint.Address, _gate.HostId);

    /// <summary>Cancelled when the connection ends or a drain has run out of time, so that all handlers stop.</summary>
    public CancellationToken CallsEnded { get; }

    /// <summary>Memory in use by the lanes' queues.</summary>
    public long LaneBufferBytes => _lanes.Values.Sum(static l => (long)l.Writer.BufferBytes);

    int IMeasuredConnection.Calls => Calls.InFlight;

    TransportPath IMeasuredConnection.Path => Transport.Path;

    public int Lanes => _lanes.Count;

    /// <summary>Bytes of responses that wait in the lanes for the client.</summary>
    public long QueuedBytes => _lanes.Values.Sum(static l => (long)l.Writer.QueuedBytes);

    /// <summary>The largest response that is sent in a lane.</summary>
    public int MaxInlineBytes { get; private set; }

    /// <summary>The largest message that the client accepts.</summary>
    public MessageLimit MessageLimit { get; private set; }

    public int MaxMetadataBytes { get; private set; }

    public PayloadCompression Compression { get; private set; } = PayloadCompression.None;

    /// <summary>Accepts the client's streams until the connection ends.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _pauses = new PauseTolerance(Transport, Server.Options.PauseTimeout, Time);
        using var closed = new CancellationTokenSource();
        var following = PeerStatus.FollowAsync(
            PeerStatus.HopsOf(Transport), state => Server.SilentClients.Set(Transport, state == PeerState.Silent), closed.Token);
        try
        {
            Track(OpenControlAsync());
            Track(IStreamLossReporter.WatchAsync(Transport, () => AskToReconnect(IStreamLossReporter.Reason)));
            while (true)
            {
                var stream = await Transport.AcceptStreamAsync(cancellationToken).ConfigureAwait(false);
                Track(ServeStreamAsync(stream, cancellationToken));
            }
        }
        catch (TransportException e)
        {
            LogConnectionEnded(Logger, Transport.RemoteEndPoint, e.Error, e.ApplicationErrorCode);
        }
        catch (OperationCanceledException)
        {
            await Transport.CloseAsync(RpcErrorCode.Draining, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await closed.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(false);
            Server.SilentClients.Set(Transport, isSilent: false);
            await _pauses.DisposeAsync().ConfigureAwait(false);
            await EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Creates the user of one call from the client's certificate, whose claims are read once.</summary>
    public ClaimsPrincipal CreateUser()
    {
        _identity ??= Transport.RemoteCertificate is { } certificate ? CertificateIdentity.Create(certificate) : new ClaimsIdentity();
        return new ClaimsPrincipal(_identity.Clone());
    }

    /// <summary>Closes the connection, then cancels its handlers. In this order the callers get the reason and not the cancellation.</summary>
    public async Task CloseAsync(long errorCode)
    {
        await Transport.CloseAsync(errorCode).ConfigureAwait(false);
        RunCancellation(_callsEnded);
    }

    /// <exception cref="RpcFaultException">ResourceExhausted: the metadata exceeds the client's limit.</exception>
    public void CheckMetadata(in FrameExtension extension, int length)
    {
        if (length > MaxMetadataBytes)
        {
            throw LargeMetadata.CreateFault(extension, length, MaxMetadataBytes, receiver: "client");
        }
    }

    /// <summary>Cancels a call's token, and logs what the handler's callbacks throw.</summary>
    public void RunCancellation(CancellationTokenSource source) => Server.Dispatcher.Cancel(source);

    public void OnLaneFailed(Exception error)
    {
        if (error.IsOutOfMemory())
        {
            _ = CloseForLackOfMemoryAsync(error);
            return;
        }

        if (error is not TransportException)
        {
            LogLaneFailed(Logger, Transport.RemoteEndPoint, error);
        }

        _ = Transport.CloseAsync(RpcErrorCode.InternalError).AsTask();
    }

    /// <summary>Sends SETTINGS when the client may call, and GOAWAY if the server drains.</summary>
    private async Task OpenControlAsync()
    {
        try
        {
            await _gate.WaitAsync(CallsEnded).ConfigureAwait(false);
            if (await _gate.DrainsAsync(CallsEnded).ConfigureAwait(false))
            {
                // The drain doesn't wait for this connection. A call sent between SETTINGS and GOAWAY could be left without an answer.
                await Transport.CloseAsync(RpcErrorCode.Draining, CancellationToken.None).ConfigureAwait(false);
                return;
            }

            var settings = PeerSettings.From(Limits, Server.Options.Compression) with
            {
                SendsAccepted = true,
                ReadsArgumentForms = true,
                ReadsForwarded = true,
                Clock = new WireClock(Stalls).Now,
                Pauses = _pauses!.Settings,
                Member = Member,
                AcceptsUsers = Server.Options.AcceptsUsers,
                Slots = Server.Slots?.Settings ?? SlotSettings.None,
                IsUnhealthy = Server.IsUnhealthy,
            };
            _control = await ControlStream.OpenAsync(Transport, settings, CallsEnded).ConfigureAwait(false);
            if (Server.Slots?.Settings is { } slots && slots != settings.Slots)
            {
                AnnounceLimits(slots);
            }

            if (Server.IsUnhealthy != settings.IsUnhealthy)
            {
                AnnounceHealth();
            }

            if (await _gate.DrainsAsync(CallsEnded).ConfigureAwait(false))
            {
                await _control.SendGoAwayAsync(Server.DrainReason!, CallsEnded).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The connection has ended.
        }
        catch (Exception e) when (e.IsOutOfMemory())
        {
            await CloseForLackOfMemoryAsync(e).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (e is not TransportException)
            {
                LogStreamFailed(Logger, Transport.RemoteEndPoint, e);
            }

            await Transport.CloseAsync(RpcErrorCode.InternalError, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>A lane or a control stream has lost data, and nobody knows which calls wait for it.</summary>
    private async Task CloseForLackOfMemoryAsync(Exception cause)
    {
        await Transport.CloseAsync(RpcErrorCode.LimitExceeded, CancellationToken.None).ConfigureAwait(false);
        LogStreamFailed(Logger, Transport.RemoteEndPoint, cause);
    }

    private void Track(Task serving) => _streams.Add(serving);

    private async Task EndAsync()
    {
        RunCancellation(_callsEnded);
        _peerSettings.TrySetCanceled();
        CancelLanes();
        using (var limit = new CancellationTokenSource(Server.Options.HandlerExitTimeout, Time))
        {
            try
            {
                await _streams.WhenDoneAsync().WaitAsync(limit.Token).ConfigureAwait(false);

                // Again, since a lane may have started calls that arrived right before the end.
                CancelLanes();
                await Calls.WaitUntilIdleAsync(limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                LogHandlersAbandoned(Logger, Transport.RemoteEndPoint, Calls.Running, Server.Options.HandlerExitTimeout);
            }
        }

        foreach (var lane in _lanes.Values)
        {
            await lane.DisposeAsync().ConfigureAwait(false);
        }

        if (_control is not null)
        {
            await _control.DisposeAsync().ConfigureAwait(false);
        }

        Deadlines.Dispose();
    }

    private void CancelLanes()
    {
        foreach (var lane in _lanes.Values)
        {
            lane.CancelAll();
        }
    }

    private long Expire(long now)
    {
        var next = long.MaxValue;
        foreach (var (_, lane) in _lanes)
        {
            next = Math.Min(next, lane.Expire(now));
        }

        return next;
    }

    [LoggerMessage(1102, LogLevel.Debug, "The connection from {RemoteEndPoint} ended: {Error}, code {Code}")]
    private static partial void LogConnectionEnded(ILogger logger, IPEndPoint remoteEndPoint, TransportError error, long? code);

    [LoggerMessage(1106, LogLevel.Error, "A lane of the connection from {RemoteEndPoint} failed")]
    private static partial void LogLaneFailed(ILogger logger, IPEndPoint remoteEndPoint, Exception exception);

    [LoggerMessage(1107, LogLevel.Warning, "The connection from {RemoteEndPoint} ended, but {Count} handlers are still running {Timeout} after they were cancelled")]
    private static partial void LogHandlersAbandoned(ILogger logger, IPEndPoint remoteEndPoint, int count, TimeSpan timeout);
}
