using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Owns the lanes of a connection, and the choice among them. They're opened once. Any thread may use them, without a lock.</summary>
internal sealed class ClientLanes(ITransportConnection transport, TimeProvider time) : IAsyncDisposable
{
    private readonly LaneChoice _choice = new(transport as IMeasuredPath, time);
    private ClientLane[] _lanes = [];

    public int Count => _lanes.Length;

    /// <summary>Bytes of requests that are queued in the lanes.</summary>
    public long QueuedBytes => _lanes.Sum(static l => (long)l.Writer.QueuedBytes);

    /// <summary>The memory used by the lanes' queues.</summary>
    public long BufferBytes => _lanes.Sum(static l => (long)l.Writer.BufferBytes);

    public async Task OpenAsync(int count, int maxQueuedBytes, MemoryAccount memory, Action<Exception> onFailed, CancellationToken token)
    {
        var lanes = new ClientLane[count];
        for (var i = 0; i < lanes.Length; i++)
        {
            lanes[i] = await ClientLane.OpenAsync(transport, i, maxQueuedBytes, memory, onFailed, token).ConfigureAwait(false);
        }

        _lanes = lanes;
    }

    /// <inheritdoc cref="LaneChoice.ShouldAvoidLanes"/>
    public bool ShouldBeAvoided() => _choice.ShouldAvoidLanes();

    /// <summary>Returns the lane with the shortest queue.</summary>
    public ClientLane Pick()
    {
        var lanes = _lanes;
        var best = lanes[0];
        var bytes = best.Writer.QueuedBytes;
        for (var i = 1; i < lanes.Length && bytes > 0; i++)
        {
            var queued = lanes[i].Writer.QueuedBytes;
            if (queued < bytes)
            {
                best = lanes[i];
                bytes = queued;
            }
        }

        return best;
    }

    /// <inheritdoc cref="LaneWriter.Abort"/>
    public void Abort(Exception reason)
    {
        foreach (var lane in _lanes)
        {
            lane.Writer.Abort(reason);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var lane in _lanes)
        {
            await lane.DisposeAsync().ConfigureAwait(false);
        }
    }
}
