using System.Buffers;
using System.Diagnostics;

namespace RpcNet.LoadTest.Paths;

/// <summary>The packets that are under way in one direction of a path. Times are those of <see cref="Stopwatch"/>.</summary>
internal sealed class PathDirection(PathShape shape, int seed)
{
    private readonly Queue<(long Arrival, byte[] Buffer, int Length)> _underWay = new();
    private readonly Random _chance = new(seed);
    private long _bottleneckFreeAt;

    public long NextArrival => _underWay.TryPeek(out var packet) ? packet.Arrival : long.MaxValue;

    public void Send(ReadOnlySpan<byte> packet, long now)
    {
        var start = Math.Max(now, _bottleneckFreeAt);
        if (_chance.NextDouble() * 100 < shape.LossPercent || start - now > Ticks(shape.QueueMs))
        {
            return;
        }

        var milliseconds = shape.MegabitsPerSecond == 0 ? 0 : packet.Length * 8 / (shape.MegabitsPerSecond * 1000.0);
        _bottleneckFreeAt = start + Ticks(milliseconds);
        var buffer = ArrayPool<byte>.Shared.Rent(packet.Length);
        packet.CopyTo(buffer);
        _underWay.Enqueue((_bottleneckFreeAt + Ticks(shape.RoundTripMs / 2.0), buffer, packet.Length));
    }

    public void Deliver(long now, TunDevice device)
    {
        while (NextArrival <= now)
        {
            var (_, buffer, length) = _underWay.Dequeue();
            device.Write(buffer, length);
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static long Ticks(double milliseconds) => (long)(milliseconds * Stopwatch.Frequency / 1000);
}
