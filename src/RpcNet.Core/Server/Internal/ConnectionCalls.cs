using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>Counts the calls of one connection, applies the limits on them, and reports when none is left.</summary>
internal sealed class ConnectionCalls
{
    private readonly ServerGate _server;
    private readonly ConnectionGate _gate;
    private readonly Dispatcher _dispatcher;
    private readonly int _limit;
    private readonly SemaphoreSlim _streams;
    private readonly RunningCalls _running = new();
    private readonly CancellationTokenSource _ended = new();
    private int _inLanes;
    private int _onStreams;
    private int _builtIn;

    public ConnectionCalls(ServerGate server, ConnectionGate gate, Dispatcher dispatcher, int limit)
    {
        _server = server;
        _gate = gate;
        _dispatcher = dispatcher;
        _limit = limit;
        _streams = new SemaphoreSlim(limit);
        Ended = _ended.Token;
    }

    /// <summary>Cancelled when the connection ends or a drain has run out of time, so that all handlers stop.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Calls that count against the limits: their last frame isn't written yet.</summary>
    public int InFlight => Volatile.Read(ref _inLanes) + Volatile.Read(ref _onStreams);

    /// <summary>Whether a call besides RpcNet's own is in flight.</summary>
    public bool HasApplicationCalls => InFlight > Volatile.Read(ref _builtIn);

    /// <summary>Says whether several calls have a stream. That includes calls that are writing their last frame.</summary>
    public Func<bool> HasSeveralStreams => field ??= () => _limit - _streams.CurrentCount > 1;

    /// <summary>Calls that haven't ended, including those whose last frame is being sent.</summary>
    public int Running => _running.Count;

    /// <summary>Whether the client has asked for any method besides RpcNet's own.</summary>
    public bool HasCalledApplication { get; private set; }

    /// <summary>Counts a call, or returns why the server doesn't take it.</summary>
    public RpcFaultException? TryStart(ServerMethod method, bool isInLane)
    {
        if (!HasCalledApplication && !method.IsBuiltIn)
        {
            HasCalledApplication = true;
        }

        _running.Start();
        if (_gate.Refusal is { } reason)
        {
            End();
            return ServerGate.CreateClosedFault(reason);
        }

        ref var calls = ref isInLane ? ref _inLanes : ref _onStreams;
        if (Interlocked.Increment(ref calls) > _limit && isInLane)
        {
            Interlocked.Decrement(ref calls);
            End();
            return new RpcFaultException(
                RpcStatusCode.ResourceExhausted, $"The connection has {_limit} calls in flight, which is the server's limit.");
        }

        if (_server.TryEnter(method) is { } refusal)
        {
            Interlocked.Decrement(ref calls);
            End();
            return refusal;
        }

        if (method.IsBuiltIn)
        {
            Interlocked.Increment(ref _builtIn);
        }

        return null;
    }

    /// <summary>Stops counting a call against the limits, right before its last frame is written.</summary>
    public void Release(ServerMethod method, bool isInLane)
    {
        if (method.IsBuiltIn)
        {
            Interlocked.Decrement(ref _builtIn);
        }

        Interlocked.Decrement(ref isInLane ? ref _inLanes : ref _onStreams);
        _server.Leave(method);
    }

    /// <summary>Counts the end of a call, after its last frame was written.</summary>
    public void End() => _running.End();

    /// <summary>
    /// Waits until fewer calls than the limit have a stream. QUIC's limit on streams usually makes the client wait instead. But a
    /// cancelled call closes its stream before its handler has ended, so the client can open more streams than the server runs calls.
    /// The request stays unread meanwhile, under flow control.
    /// </summary>
    /// <exception cref="OperationCanceledException">The client cancelled the call, or the connection ended.</exception>
    public async ValueTask WaitForStreamAsync(ITransportStream stream)
    {
        if (_streams.Wait(0, CancellationToken.None))
        {
            return;
        }

        using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(Ended);
        var waiting = _streams.WaitAsync(cancelled.Token);
        if (await Task.WhenAny(waiting, stream.WritesClosed).ConfigureAwait(false) != waiting)
        {
            _ = stream.WritesClosed.Exception;
            await cancelled.CancelAsync().ConfigureAwait(false);
        }

        await waiting.ConfigureAwait(false);
    }

    public void ReleaseStream() => _streams.Release();

    /// <summary>Ends all waits for a stream, since a draining server refuses those calls.</summary>
    public void ReleaseWaitingStreams() => _streams.Release(ushort.MaxValue);

    /// <summary>Cancels <see cref="Ended"/>.</summary>
    public void CancelAll() => _dispatcher.Cancel(_ended);

    /// <summary>Waits until no call is running.</summary>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken) => _running.WaitUntilIdleAsync(cancellationToken);
}
