using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The streams of a connection: it opens those of this side within the peer's limits, holds those of the peer until the application
/// accepts them, and passes the requests of streams on to the I/O thread. Members are for the I/O thread unless they say otherwise.
/// </summary>
internal sealed class ConnectionStreams
{
    private readonly Connection _connection;
    private readonly NativeConnection _native;
    private readonly Dictionary<long, Stream> _streams = [];
    private readonly AcceptQueue<Stream> _incoming = new();

    // Guards the limits and the opened streams, since the application opens streams on any thread.
    private readonly Lock _openGate = new();
    private readonly StreamLimit _bidirectional;
    private readonly StreamLimit _unidirectional;
    private OpenedStreams _opened;

    private StreamShortage _bidirectionalShortage;
    private StreamShortage _unidirectionalShortage;

    // A stack of streams with requests from the application. Any thread adds to it.
    private Stream? _requests;
    private SendTurn? _turn;

    public ConnectionStreams(Connection connection)
    {
        _connection = connection;
        _native = connection.Native;
        _bidirectional = new StreamLimit(_openGate, number => Create(number, bidirectional: true));
        _unidirectional = new StreamLimit(_openGate, number => Create(number, bidirectional: false));
    }

    /// <summary>The STOP_SENDING frames of the packet being read, for <see cref="ReportStopped"/>.</summary>
    public List<(long StreamId, long Code)> Stopped { get; } = [];

    /// <summary>The streams that libngtcp2 knows.</summary>
    public Dictionary<long, Stream>.ValueCollection All => _streams.Values;

    /// <summary>Opens a stream, or waits until the peer allows one more. Any thread.</summary>
    public ValueTask<ITransportStream> OpenAsync(TransportStreamDirection direction, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ITransportStream>(cancellationToken);
        }

        OpenWaiter waiter;
        lock (_openGate)
        {
            if (_connection.Closer.Reason is { } end)
            {
                return ValueTask.FromException<ITransportStream>(end.Again());
            }

            if (_connection.Closer.IsRequested)
            {
                return ValueTask.FromException<ITransportStream>(Failures.Disposed("The connection"));
            }

            var limit = direction == TransportStreamDirection.Bidirectional ? _bidirectional : _unidirectional;
            if (limit.TryOpen() is { } stream)
            {
                return ValueTask.FromResult<ITransportStream>(stream);
            }

            waiter = limit.Wait();
        }

        return waiter.WaitAsync(cancellationToken);
    }

    /// <summary>Takes the next stream that the peer opened. One caller at a time, on any thread.</summary>
    public ValueTask<ITransportStream> AcceptAsync(CancellationToken cancellationToken)
    {
        var taken = _incoming.TakeAsync(cancellationToken);
        return taken.IsCompletedSuccessfully ? new ValueTask<ITransportStream>(Accepted(taken.Result)) : Wait(taken);

        // Continues on the caller's context, as the queue itself would: a caller that has one avoids the thread pool.
        async ValueTask<ITransportStream> Wait(ValueTask<Stream> pending) => Accepted(await pending.ConfigureAwait(true));

        static Stream Accepted(Stream stream)
        {
            stream.MarkAccepted();
            return stream;
        }
    }

    /// <summary>Adds a stream with requests. Any thread; once for each stream until <see cref="ProcessRequests"/> has run.</summary>
    public void AddRequest(Stream stream)
    {
        Stream? head;
        do
        {
            head = Volatile.Read(ref _requests);
            stream.NextRequest = head;
        }
        while (Interlocked.CompareExchange(ref _requests, stream, head) != head);
        if (stream.SharesPackets)
        {
            GetTurn().Request();
        }
        else
        {
            _connection.RequestAttention();
        }
    }

    /// <summary>Sends what waits for a <see cref="SendTurn"/>, because a reset or a close would discard it. Any thread.</summary>
    public void SendShared() => _turn?.Execute();

    /// <summary>Whether libngtcp2 has found data of the stream lost. False once the connection is freed.</summary>
    public bool HadLoss(long id) => _native.Exists && NgApi.GetStreamLossCount(_native.Handle, id) != 0;

    public Stream? Find(long id) => _streams.TryGetValue(id, out var stream) ? stream : null;

    /// <summary>The peer allows <paramref name="max"/> streams in all.</summary>
    public void ExtendLimit(bool bidirectional, long max)
    {
        Shortage(bidirectional).OnLimit(max);
        (bidirectional ? _bidirectional : _unidirectional).Extend(max);
    }

    /// <inheritdoc cref="StreamShortage.Check"/>
    public bool CheckForShortage() => _bidirectionalShortage.Check() | _unidirectionalShortage.Check();

    /// <summary>The peer opened a stream.</summary>
    public void OnOpened(long id)
    {
        var stream = new Stream(_connection, id, bidirectional: (id & 2) == 0, local: false) { IsOpen = true };
        _streams.Add(id, stream);
        _connection.FlowControl.OnStreamOpened(id, stream.IsBidirectional);
        if (!_incoming.TryAdd(stream))
        {
            stream.Fail(_connection.Closer.Reason ?? Failures.Disposed("The connection"));
        }
    }

    /// <summary>Both directions of a stream have ended, and libngtcp2 has forgotten it.</summary>
    public void OnClosed(long id, long? code)
    {
        if (_streams.Remove(id, out var stream))
        {
            stream.OnClosed(code);
            if (stream.IsLocal)
            {
                Shortage(stream.IsBidirectional).OnClosed();
            }
        }
    }

    /// <summary>Takes the streams with requests, first come first served, for <see cref="ProcessRequests"/>.</summary>
    public Stream? TakeRequests()
    {
        Stream? ordered = null;
        for (var next = Interlocked.Exchange(ref _requests, null); next is not null;)
        {
            var following = next.NextRequest;
            next.NextRequest = ordered;
            ordered = next;
            next = following;
        }

        return ordered;
    }

    /// <summary>
    /// Opens in libngtcp2 what the application has opened, in the same order, so that the streams get the same IDs. Closes the connection
    /// if that fails.
    /// </summary>
    public unsafe void OpenRequested()
    {
        for (var stream = TakeOpened(); stream is not null; stream = stream.TakeNextOpen())
        {
            long id;
            var result = stream.IsBidirectional
                ? NgApi.OpenBidirectional(_native.Handle, &id, 0)
                : NgApi.OpenUnidirectional(_native.Handle, &id, 0);
            if (result != 0 || id != stream.Id)
            {
                _connection.Closer.CloseWithLibraryError(
                    new TransportException(TransportError.Internal, $"A stream cannot be opened: {NgError.Text(result)}."),
                    NgError.CallbackFailure);
                FailUnopened(stream);
                return;
            }

            stream.IsOpen = true;
            try
            {
                _streams.Add(stream.Id, stream);
            }
            catch (OutOfMemoryException e)
            {
                // The end of the connection wouldn't find these streams.
                FailUnopened(stream, StreamMemory.CreateFailure(e));
                throw;
            }
        }
    }

    /// <summary>Does what the application asked of the streams that <see cref="TakeRequests"/> returned.</summary>
    /// <returns>Whether there is something to send now.</returns>
    public bool ProcessRequests(Stream? requests)
    {
        var send = false;
        for (var next = requests; next is not null;)
        {
            var stream = next;
            next = stream.NextRequest;
            stream.NextRequest = null;
            if (_connection.IsLive)
            {
                send |= stream.ProcessRequests(_native.Handle);
            }
        }

        return send;
    }

    /// <summary>Forgets all requests, once the connection is closed.</summary>
    public void DropRequests()
    {
        ProcessRequests(TakeRequests()); // On a closed connection, this only unlinks them.
        FailUnopened(TakeOpened());
    }

    /// <summary>Tells the streams in <see cref="Stopped"/> that the peer wants no more of them. Called after a packet was read.</summary>
    public void ReportStopped()
    {
        if (Stopped.Count == 0)
        {
            return;
        }

        foreach (var (id, code) in Stopped)
        {
            Find(id)?.OnStopSending(code);
        }

        Stopped.Clear();
    }

    /// <summary>The connection is over: fails all streams and everyone who waits for one.</summary>
    public void Fail(TransportException reason)
    {
        lock (_openGate)
        {
            // A stream that is opened after this sees the end of the connection.
        }

        _bidirectional.Fail(reason);
        _unidirectional.Fail(reason);
        foreach (var stream in _streams.Values)
        {
            stream.Fail(reason);
        }

        FailUnopened(TakeOpened());
        foreach (var stream in _incoming.Close(reason))
        {
            stream.Fail(reason);
        }
    }

    /// <summary>Returns all send buffers. Only once libngtcp2 has deleted the connection, since it sends from them.</summary>
    public void Free()
    {
        foreach (var stream in _streams.Values)
        {
            stream.ReleaseSendBuffer();
        }

        _streams.Clear();
    }

    // Two threads may each create one, which only costs a packet.
    private SendTurn GetTurn()
    {
        return _turn ??= new SendTurn(_connection.RequestAttention, PostRequests, TimeProvider.System);

        // Sending can run a logger, which the timer's thread must not.
        void PostRequests() => _connection.Loop.Post(_connection.RequestAttention);
    }

    private ref StreamShortage Shortage(bool bidirectional) =>
        ref bidirectional ? ref _bidirectionalShortage : ref _unidirectionalShortage;

    // Under the open lock.
    private Stream Create(long number, bool bidirectional)
    {
        // RFC 9000 section 2.1: the two lowest bits tell the direction and who opened the stream.
        var id = (number << 2) | (bidirectional ? 0L : 2L) | (_connection.IsServer ? 1L : 0L);
        var stream = new Stream(_connection, id, bidirectional, local: true);
        _opened.Add(stream);
        return stream;
    }

    private Stream? TakeOpened()
    {
        if (_opened.IsEmpty)
        {
            return null;
        }

        lock (_openGate)
        {
            return _opened.TakeAll();
        }
    }

    private void FailUnopened(Stream? first, TransportException? reason = null)
    {
        for (var stream = first; stream is not null; stream = stream.TakeNextOpen())
        {
            stream.Fail(reason ?? _connection.Closer.Reason ?? StreamMemory.CreateFailure());
        }
    }
}
