using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>
/// The streams on which a server answers calls that came in a lane. Large responses always need one. Small responses
/// get one while this direction loses packets, which the client can't measure.
/// </summary>
/// <param name="allowed">How many the client allows at a time.</param>
internal sealed class ResponseStreams(ITransportConnection connection, int allowed, TimeProvider time)
{
    private readonly LaneChoice _choice = new(connection as IMeasuredPath, time);
    private readonly Lock _gate = new();

    /// <summary>Looked at when they're counted. Awaiting them would wake the thread pool for each response.</summary>
    private readonly List<Task> _unacknowledged = [];
    private int _opening;

    /// <summary>Whether a small response should get a stream. It must never have to wait for one.</summary>
    public bool ShouldTakeSmallResponse() => _choice.ShouldAvoidLanes() && CountOpen() < allowed / 2;

    /// <summary>Opens a stream, which counts until the client has acknowledged it.</summary>
    public async ValueTask<ITransportStream> OpenAsync(CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _opening);
        try
        {
            var stream = await connection.OpenStreamAsync(TransportStreamDirection.Unidirectional, cancellationToken)
                .ConfigureAwait(false);
            Add(stream.WritesClosed);
            return stream;
        }
        finally
        {
            Interlocked.Decrement(ref _opening);
        }
    }

    private void Add(Task closed)
    {
        lock (_gate)
        {
            _unacknowledged.RemoveAll(static task => task.IsCompleted);
            _unacknowledged.Add(closed);
        }
    }

    private int CountOpen()
    {
        lock (_gate)
        {
            _unacknowledged.RemoveAll(static task => task.IsCompleted);
            return _opening + _unacknowledged.Count;
        }
    }
}
