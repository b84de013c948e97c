using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Queues;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Server.Internal;

/// <summary>One connection of a server. It creates the connection's parts, and owns its lifetime and its drain.</summary>
/// <remarks><see cref="RunAsync"/> is called once. Any thread may call the other members meanwhile.</remarks>
internal sealed partial class ServerConnection : IMeasuredConnection
{
    private readonly BackgroundTasks _tasks = new();
    private readonly RpcServer _server;
    private readonly ITransportConnection _transport;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RpcLimits _limits;
    private readonly ConnectionCaller _caller;
    private readonly ConnectionGate _gate;
    private readonly ConnectionCalls _calls;
    private readonly ConnectionMemory _memory;
    private readonly ServerControl _control;
    private readonly ServerLanes _lanes;
    private readonly InboundStreams _streams;
    private PauseTolerance? _pauses;
    private volatile bool _hasTimedOut;

    public ServerConnection(RpcServer server, ITransportConnection transport, TimeProvider time, ILogger logger)
    {
        _server = server;
        _transport = transport;
        _time = time;
        _logger = logger;
        _limits = server.Limits;

        var options = server.Options;
        var errors = new ConnectionErrors(transport, server.Dispatcher, server.ViolationLog);
        var arrivals = new ConnectionArrivals(server.Arriving, transport.RemoteEndPoint)
        {
            Pauses = PauseAllowance.For(transport, options.PauseTimeout),
        };
        _caller = new ConnectionCaller(transport, options, server.Host);
        _gate = new ConnectionGate(server.Gate, server.Host, _caller, time, server.DrainStarted);
        _calls = new ConnectionCalls(server.Gate, _gate, server.Dispatcher, _limits.CallsPerConnection);
        _memory = new ConnectionMemory(options.Memory, server.Memory, arrivals);
        _control = new ServerControl(transport, _gate, errors, DescribeServer);
        _lanes = new ServerLanes(server.Dispatcher.Stalls, errors);
        _streams = new InboundStreams(transport, _limits, _memory, _lanes, errors, Negotiate, options.PauseTimeout, time);
    }

    public MemoryAccount Memory => _memory.Account;

    /// <summary>Completes when the connection no longer counts against the server's limit.</summary>
    public TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc cref="ServerLanes.BufferBytes"/>
    public long LaneBufferBytes => _lanes.BufferBytes;

    int IMeasuredConnection.Calls => _calls.InFlight;

    TransportPath IMeasuredConnection.Path => _transport.Path;

    int IMeasuredConnection.Lanes => _lanes.Count;

    long IMeasuredConnection.QueuedBytes => _lanes.QueuedBytes;

    /// <summary>Accepts the client's streams until the connection ends.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _pauses = new PauseTolerance(_transport, _server.Options.PauseTimeout, _time);
        using var closed = new CancellationTokenSource();
        var following = PeerStatus.FollowAsync(
            PeerStatus.HopsOf(_transport), state => _server.SilentClients.Set(_transport, state == PeerState.Silent), closed.Token);
        try
        {
            _tasks.Add(_control.RunAsync(_server.DrawConnectionAge(), _time, _calls.Ended));
            _tasks.Add(IStreamLossReporter.WatchAsync(_transport, () => AskToReconnect(IStreamLossReporter.Reason)));
            while (true)
            {
                var stream = await _transport.AcceptStreamAsync(cancellationToken).ConfigureAwait(false);
                _tasks.Add(_streams.ServeAsync(stream, _calls.Ended, cancellationToken));
            }
        }
        catch (TransportException e)
        {
            LogConnectionEnded(_logger, _transport.RemoteEndPoint, e.Error, e.ApplicationErrorCode);
        }
        catch (OperationCanceledException)
        {
            await _transport.CloseAsync(RpcErrorCode.Draining, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await closed.CancelAsync().ConfigureAwait(false);
            await following.ConfigureAwait(false);
            _server.SilentClients.Set(_transport, isSilent: false);
            await _pauses.DisposeAsync().ConfigureAwait(false);
            await EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Closes the connection, then cancels its handlers. In this order the callers get the reason and not the cancellation.</summary>
    public async Task CloseAsync(long errorCode)
    {
        await _transport.CloseAsync(errorCode).ConfigureAwait(false);
        _calls.CancelAll();
    }

    /// <summary>
    /// Asks the client to make no new calls on this connection, and waits for the running ones. Then the client closes the connection.
    /// </summary>
    /// <returns>Whether all calls ended before the token was cancelled.</returns>
    public async Task<bool> DrainAsync(string reason, CancellationToken cancellationToken)
    {
        // Handlers that outlived an earlier drain don't get the time again.
        if (_hasTimedOut || !await _gate.DrainsAsync(cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        var drained = false;
        var hadCalls = _calls.HasApplicationCalls || !_memory.Arrivals.IsEmpty;
        try
        {
            // Calls that wait for a stream are refused from now on.
            _calls.ReleaseWaitingStreams();
            await _control.SendGoAwayAsync(reason, cancellationToken).ConfigureAwait(false);
            await _calls.WaitUntilIdleAsync(cancellationToken).ConfigureAwait(false);
            drained = true;

            // The handlers have ended, but the client may still be reading their responses, or sending a request that will be refused.
            var patience = _calls.HasCalledApplication || !_memory.Arrivals.IsEmpty ? Timeout.InfiniteTimeSpan : ServerTimeouts.ClientClose;
            await WaitForCloseAsync(patience, givesUpOnSilence: !hadCalls, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            _hasTimedOut = true;
            await CloseAsync(RpcErrorCode.Draining).ConfigureAwait(false);
        }

        return drained;
    }

    /// <summary>Asks the client to make its next calls on a new connection. Calls on this one are still served.</summary>
    public void AskToReconnect(string reason) => _tasks.Add(_control.SendGoAwayAsync(reason, CancellationToken.None));

    public void AnnounceLimits(SlotSettings slots) => _tasks.Add(_control.SendLimitsAsync(slots));

    public void AnnounceHealth() => _tasks.Add(_control.SendHealthAsync());

    private PeerSettings DescribeServer() => PeerSettings.From(_limits, _server.Options.Compression) with
    {
        SendsAccepted = true,
        ReadsArgumentForms = true,
        ReadsForwarded = true,
        Clock = new WireClock(_server.Dispatcher.Stalls).Now,
        Pauses = _pauses!.Settings,
        Member = _caller.ServerMember,
        AcceptsUsers = _server.Options.AcceptsUsers,
        Slots = _server.Slots?.Settings ?? SlotSettings.None,
        IsUnhealthy = _server.IsUnhealthy,
        OwnAddress = TcpRoute.HashOf(_transport.LocalEndPoint.Address),
        PauseTimeout = _server.Options.PauseTimeout,
        SpareCalls = _limits.CallsPerConnection,
        Process = _server.Id,
    };

    private ConnectionParts Negotiate(PeerSettings client)
    {
        var stalls = _server.Dispatcher.Stalls;
        var settings = new NegotiatedSettings(_limits, _server.Options.Compression, client, peerIsServer: false, _logger);
        var responses = new ResponseStreams(_transport, WireLimits.MaxResponseStreams(client.MaxCallsPerConnection), _time);
        var queue = new DispatchQueue(_time);
        var clock = stalls.IsEnabled ? new ClientClock(client.Clock, stalls, queue) : null;
        _pauses!.Apply(client.Pauses);
        _caller.Introduce(client);
        return new ConnectionParts(_server.Dispatcher, _server.Methods, _caller, settings, _calls, _memory, responses, queue, clock);
    }

    /// <param name="givesUpOnSilence">
    /// True for a client that waits for no answer. If its machine is lost, it must not hold up the stop.
    /// </param>
    /// <exception cref="TimeoutException">The client hasn't closed the connection.</exception>
    private async Task WaitForCloseAsync(TimeSpan patience, bool givesUpOnSilence, CancellationToken cancellationToken)
    {
        Task ended = _transport.Closed;
        if (givesUpOnSilence && PeerWatch.Of(_transport) is { } watch)
        {
            ended = Task.WhenAny(ended, watch.Status.WhenSilentAsync(cancellationToken));
        }

        await ended.WaitAsync(patience, _time, cancellationToken).ConfigureAwait(false);
        if (!_transport.Closed.IsCompleted)
        {
            throw new TimeoutException();
        }
    }

    private async Task EndAsync()
    {
        _calls.CancelAll();
        _caller.OnConnectionEnded();
        _streams.OnConnectionEnded();
        _lanes.CancelAll();
        using (var limit = new CancellationTokenSource(_server.Options.HandlerExitTimeout, _time))
        {
            try
            {
                await _tasks.WhenDoneAsync().WaitAsync(limit.Token).ConfigureAwait(false);

                // Again, since a lane may have started calls that arrived right before the end.
                _lanes.CancelAll();
                await _calls.WaitUntilIdleAsync(limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                LogHandlersAbandoned(_logger, _transport.RemoteEndPoint, _calls.Running, _server.Options.HandlerExitTimeout);
            }
        }

        await _lanes.DisposeAsync().ConfigureAwait(false);
        await _control.DisposeAsync().ConfigureAwait(false);
    }

    [LoggerMessage(1102, LogLevel.Debug, "The connection from {RemoteEndPoint} ended: {Error}, code {Code}")]
    private static partial void LogConnectionEnded(ILogger logger, IPEndPoint remoteEndPoint, TransportError error, long? code);

    [LoggerMessage(1107, LogLevel.Warning, "The connection from {RemoteEndPoint} ended, but {Count} handlers are still running {Timeout} after they were cancelled")]
    private static partial void LogHandlersAbandoned(ILogger logger, IPEndPoint remoteEndPoint, int count, TimeSpan timeout);
}
