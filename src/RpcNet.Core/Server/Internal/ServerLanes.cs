using System.Collections.Concurrent;
using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Owns the lanes of one connection, and the one timer for the deadlines of their calls.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class ServerLanes : IAsyncDisposable
{
    // Small, since every idle connection has it.
    private readonly ConcurrentDictionary<long, ServerLane> _lanes = new(concurrencyLevel: 1, capacity: 3);
    private readonly DeadlineMonitor _deadlines;
    private readonly ConnectionErrors _errors;

    public ServerLanes(StallMonitor stalls, ConnectionErrors errors)
    {
        _deadlines = new DeadlineMonitor(stalls, Expire);
        _errors = errors;
    }

    public int Count => _lanes.Count;

    /// <summary>Memory in use by the lanes' queues.</summary>
    public long BufferBytes => _lanes.Values.Sum(static l => (long)l.Writer.BufferBytes);

    /// <summary>Bytes of responses that wait in the lanes for the client.</summary>
    public long QueuedBytes => _lanes.Values.Sum(static l => (long)l.Writer.QueuedBytes);

    /// <summary>Serves a lane that the client has opened. It ends only by throwing.</summary>
    public async Task ServeAsync(ConnectionParts parts, FrameReader reader, long laneId, CancellationToken cancellationToken)
    {
        var limits = parts.Settings.Limits;
        if (laneId >= limits.Lanes)
        {
            throw new RpcProtocolException($"The lane id {laneId} exceeds the limit of {limits.Lanes} lanes.", RpcErrorCode.LimitExceeded);
        }

        if (_lanes.ContainsKey(laneId))
        {
            throw new RpcProtocolException($"The lane id {laneId} is in use.");
        }

        reader.MaxPayloadBytes = Math.Max(limits.InlinePayloadBytes, WireLimits.MethodNameBytes);
        var lane = await ServerLane.OpenAsync(parts, _deadlines, laneId, _errors.OnLaneFailed, cancellationToken).ConfigureAwait(false);
        if (!_lanes.TryAdd(laneId, lane))
        {
            await lane.DisposeAsync().ConfigureAwait(false);
            throw new RpcProtocolException($"The lane id {laneId} is in use.");
        }

        await lane.ReadAsync(reader, cancellationToken).ConfigureAwait(false);
        throw new RpcProtocolException("The client ended a lane.");
    }

    public void CancelAll()
    {
        foreach (var lane in _lanes.Values)
        {
            lane.CancelAll();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var lane in _lanes.Values)
        {
            await lane.DisposeAsync().ConfigureAwait(false);
        }

        _deadlines.Dispose();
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
}
