using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// The connections to one server, and the calls that wait for a stream on them. Like SocketsHttpHandler, it adds one connection
/// at a time while calls wait, and the oldest call gets the first stream that is free anywhere. Connections close when they're idle.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer to free.")]
internal sealed partial class ConnectionPool : IStreamPool
{
    /// <summary>The time between tries to add a connection. A shorter wait isn't worth a warning.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly LinkedList<WaitingCall> _waiting = [];
    private readonly CancellationTokenSource _closing = new();
    private readonly Func<Connector> _createConnector;
    private readonly EndPoint _server;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LogLimiter _warnings;
    private volatile Connector[] _connectors;
    private volatile bool _hasWaitingCalls;
    private Task? _growing;
    private bool _isClosed;

    /// <param name="own">The connectors that calls are spread over.</param>
    /// <param name="createConnector">Creates a further connector. Must not connect yet.</param>
    public ConnectionPool(Connector[] own, Func<Connector> createConnector, EndPoint server, TimeProvider time, ILogger logger)
    {
        _connectors = own;
        _createConnector = createConnector;
        _server = server;
        _time = time;
        _logger = logger;
        _warnings = new LogLimiter(time, TimeSpan.FromHours(1));
        Array.ForEach(own, connector => connector.StreamsFreed = OnStreamsFreed);
    }

    /// <summary>The channel's own connectors, and then the added ones. One whose connection has closed stays for the next time.</summary>
    public Connector[] Connectors => _connectors;

    public ValueTask<StreamAttempt> OpenAsync(StreamCalls preferred, RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        if (!_hasWaitingCalls && preferred.TryEnter(method))
        {
            return preferred.OpenAsync(method, setup, cancellationToken);
        }

        return OpenInTurnAsync(preferred, method, setup, cancellationToken);
    }

    /// <inheritdoc cref="ISubchannel.CloseAsync"/>
    public async Task CloseAsync(string? reason)
    {
        Task? growing;
        lock (_gate)
        {
            _isClosed = true;
            growing = _growing;
        }

        await Task.WhenAll(_connectors.Select(c => c.CloseAsync(reason).AsTask()).Append(_closing.CancelAsync())).ConfigureAwait(false);
        await (growing ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private async ValueTask<StreamAttempt> OpenInTurnAsync(
        StreamCalls preferred, RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        // A ticket is valid only at the server that issued it. Behind a load balancer, another connection can lead elsewhere.
        var call = new WaitingCall(method, setup.Slot is null ? null : preferred.ServerId);
        LinkedListNode<WaitingCall> place;
        lock (_gate)
        {
            place = _waiting.AddLast(call);
            HandOutStreams();
        }

        if (!call.Entered.Task.IsCompleted)
        {
            using var scope = new DeadlineScope(method, setup.Deadline, cancellationToken);
            using var warning = setup.Owner.WatchWait(nameof(RpcLimits.CallsPerConnection));
            await preferred.WaitWhileReadyAsync(call.Entered.Task, scope.Token).ConfigureAwait(false);
            if (TryLeave(place))
            {
                scope.ThrowIfEnded(mayHaveExecuted: false);
                throw preferred.CreateLostFault();
            }
        }

        var streams = await call.Entered.Task.ConfigureAwait(false);
        return await streams.OpenAsync(method, setup, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns false if the call has got a stream in the meantime.</summary>
    private bool TryLeave(LinkedListNode<WaitingCall> place)
    {
        lock (_gate)
        {
            if (place.List is null)
            {
                return false;
            }

            _waiting.Remove(place);
            _hasWaitingCalls = _waiting.Count > 0;
            return true;
        }
    }

    private void OnStreamsFreed()
    {
        if (_hasWaitingCalls)
        {
            lock (_gate)
            {
                HandOutStreams();
            }
        }
    }

    /// <summary>Fills the oldest connections first, so that the newest become idle when the load falls. Called under the lock.</summary>
    private void HandOutStreams()
    {
        // A stream that ends from now on sees the flag, and one that has ended before is found below.
        Interlocked.Exchange(ref _hasWaitingCalls, true);
        foreach (var connector in _connectors)
        {
            if (connector.Ready is { } connection && !_isClosed)
            {
                Fill(connection.Streams);
            }
        }

        _hasWaitingCalls = _waiting.Count > 0;
        if (_hasWaitingCalls && !_isClosed)
        {
            _growing ??= BackgroundTasks.RunDetached(GrowAsync);
        }
    }

    private void Fill(StreamCalls streams)
    {
        var place = _waiting.First;
        while (place is not null && streams.HasRoom)
        {
            var next = place.Next;
            var call = place.Value;
            var isRightServer = call.ServerId is null || call.ServerId == streams.ServerId;
            if (isRightServer && streams.TryEnter(call.Method))
            {
                _waiting.Remove(place);
                call.Entered.SetResult(streams);
            }

            place = next;
        }
    }

    private async Task GrowAsync()
    {
        while (NeedsConnection(out var connector))
        {
            var obstacle = connector is null
                ? "a new connection has reached another server, and the calls wait for a slot at the first one"
                : await ConnectAsync(connector).ConfigureAwait(false);
            if (obstacle is null)
            {
                continue;
            }

            await Task.Delay(Pause, _time, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_hasWaitingCalls && !_closing.IsCancellationRequested && _warnings.ShouldLog(out _))
            {
                LogCallsWait(_logger, _server.ToString()!, obstacle);
            }
        }
    }

    /// <summary>Returns whether calls still wait. If none does, the pool stops growing.</summary>
    /// <param name="connector">What to connect; null if a connection has room already, but the waiting calls can't use it.</param>
    private bool NeedsConnection(out Connector? connector)
    {
        connector = null;
        lock (_gate)
        {
            HandOutStreams();
            if (!_hasWaitingCalls || _isClosed)
            {
                _growing = null;
                return false;
            }

            var serverId = _waiting.First!.Value.ServerId;
            var hasMissedServer = serverId is not null
                && Array.Exists(_connectors, c => c.Ready is { Streams: { HasRoom: true } streams } && streams.ServerId != serverId);
            if (!hasMissedServer)
            {
                connector = Array.Find(_connectors, static c => c.Ready is null) ?? AddConnector();
            }

            return true;
        }
    }

    private Connector AddConnector()
    {
        var connector = _createConnector();
        connector.StreamsFreed = OnStreamsFreed;
        _connectors = [.. _connectors, connector];
        return connector;
    }

    /// <returns>Why connecting has failed, as the end of a sentence; null if it hasn't.</returns>
    private async Task<string?> ConnectAsync(Connector connector)
    {
        try
        {
            await connector.GetAsync(ConnectionWait.Once, _closing.Token).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            return e.Message.TrimEnd('.');
        }
    }

    [LoggerMessage(1030, LogLevel.Warning,
        "Streaming calls and large requests to {EndPoint} are waiting, because all streams are in use. "
        + "The channel can't add a connection: {Reason}. This warning appears at most once an hour")]
    private static partial void LogCallsWait(ILogger logger, string endPoint, string reason);

    /// <param name="ServerId">The only server that may get the call; null for any.</param>
    private sealed record WaitingCall(RpcMethod Method, long? ServerId)
    {
        /// <summary>Completes with the connection that has counted the call.</summary>
        public TaskCompletionSource<StreamCalls> Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
