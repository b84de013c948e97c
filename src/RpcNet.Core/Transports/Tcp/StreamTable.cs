namespace RpcNet.Transports.Tcp;

/// <summary>
/// Owns a connection's streams by id, the credit to open more, and the callers that wait for credit.
/// The caller holds the connection's lock, unless a member says otherwise.
/// </summary>
/// <param name="gate">The connection's lock.</param>
/// <param name="isClient">Whether this side is the client.</param>
/// <param name="create">Creates a stream from its id, its direction, and whether this side opens it.</param>
internal sealed class StreamTable(Lock gate, bool isClient, Func<long, TransportStreamDirection, bool, TcpStream> create)
{
    private readonly Dictionary<long, TcpStream> _streams = [];

    // These arrays have one element for each direction.
    private readonly LinkedList<TaskCompletionSource<TcpStream>>[] _opening = [[], []];
    private readonly long[] _openCredits = new long[2];
    private readonly long[] _opened = new long[2];

    /// <summary>One more than the highest number among the peer's streams, by direction.</summary>
    private readonly long[] _seen = new long[2];

    /// <summary>Streams with lower numbers that haven't sent anything yet.</summary>
    private readonly HashSet<long> _skipped = [];

    private volatile TransportException? _end;

    public Dictionary<long, TcpStream>.ValueCollection Streams => _streams.Values;

    /// <summary>Opens a stream. Returns null if there's no credit.</summary>
    public TcpStream? TryOpen(TransportStreamDirection direction)
    {
        ThrowIfEnded();
        return _openCredits[(int)direction] > 0 ? Open(direction) : null;
    }

    /// <summary>Lets a caller wait for a stream until there's credit. Returns its place in the queue.</summary>
    public LinkedListNode<TaskCompletionSource<TcpStream>> WaitToOpen(TransportStreamDirection direction) =>
        _opening[(int)direction].AddLast(new TaskCompletionSource<TcpStream>(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>Lets a token cancel a wait. Called without the lock.</summary>
    public CancellationTokenRegistration CancelWith(
        LinkedListNode<TaskCompletionSource<TcpStream>> place, CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister(
            static (state, token) =>
            {
                var (table, waiting) = ((StreamTable, LinkedListNode<TaskCompletionSource<TcpStream>>))state!;
                table.CancelOpen(waiting, token);
            },
            (this, place));

    /// <summary>The peer lets this side open more streams. Those who have waited longest get them.</summary>
    public void AddCredit(TransportStreamDirection direction, long count)
    {
        ref var credits = ref _openCredits[(int)direction];
        if (count > ErrorCodes.Largest - credits)
        {
            throw Failures.Violation("impossible credit for streams");
        }

        credits += count;
        while (credits > 0 && _opening[(int)direction].First is { } first)
        {
            _opening[(int)direction].RemoveFirst();
            first.Value.TrySetResult(Open(direction));
        }
    }

    public TcpStream? Find(long id) => _streams.TryGetValue(id, out var stream) ? stream : null;

    /// <summary>Whether the id is one of those that this side gives to its streams.</summary>
    public bool IsLocal(long id) => StreamIds.IsByClient(id) == isClient;

    /// <summary>Whether this side has used a local id.</summary>
    public bool WasOpened(long id) => StreamIds.NumberOf(id) < _opened[(int)StreamIds.DirectionOf(id)];

    /// <summary>Adds a stream of the peer that <see cref="Find"/> doesn't know. Returns null if the stream has ended.</summary>
    public TcpStream? TryAddInbound(long id)
    {
        var direction = StreamIds.DirectionOf(id);
        var number = StreamIds.NumberOf(id);
        ref var seen = ref _seen[(int)direction];
        var wasSkipped = _skipped.Remove(id);
        if (number < seen && !wasSkipped)
        {
            return null;
        }

        for (; seen <= number; seen++)
        {
            if (seen < number)
            {
                _skipped.Add(StreamIds.Create(seen, direction, !isClient));
            }
        }

        var stream = create(id, direction, false);
        _streams.Add(id, stream);
        return stream;
    }

    public void Remove(long id) => _streams.Remove(id);

    /// <summary>
    /// Fails pending and later opens. The caller then ends the <see cref="Streams"/> and calls <see cref="Clear"/>.
    /// </summary>
    public void EndOpening(TransportException why)
    {
        _end = why;
        foreach (var opening in _opening)
        {
            foreach (var waiting in opening)
            {
                waiting.TrySetException(why.Again());
            }

            opening.Clear();
        }
    }

    public void Clear() => _streams.Clear();

    /// <summary>Throws the reason for the connection's end. It needs no lock.</summary>
    public void ThrowIfEnded()
    {
        if (_end is { } end)
        {
            throw end.Again();
        }
    }

    private TcpStream Open(TransportStreamDirection direction)
    {
        _openCredits[(int)direction]--;
        var id = StreamIds.Create(_opened[(int)direction]++, direction, isClient);
        var stream = create(id, direction, true);
        _streams.Add(id, stream);
        return stream;
    }

    private void CancelOpen(LinkedListNode<TaskCompletionSource<TcpStream>> place, CancellationToken token)
    {
        lock (gate)
        {
            if (place.List is { } list)
            {
                list.Remove(place);
                place.Value.TrySetCanceled(token);
            }
        }
    }
}
