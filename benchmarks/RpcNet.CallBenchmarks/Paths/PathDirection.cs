using System.Buffers;
using System.Diagnostics;
using System.Net.Sockets;

namespace RpcNet.CallBenchmarks.Paths;

/// <summary>The packets that are under way in one direction of a path. Times are those of <see cref="Stopwatch"/>.</summary>
internal sealed class PathDirection(PathShape shape, int seed)
{
    private const int FullPacket = 1500;
    private const int ProtocolOffset = 9; // in an IPv4 header

    private readonly Queue<(long Arrival, byte[] Buffer, int Length)> _underWay = new();
    private readonly Random _chance = new(seed);
    private long _bottleneckFreeAt;

    public long NextArrival => _underWay.TryPeek(out var packet) ? packet.Arrival : long.MaxValue;

    public Traffic Udp { get; } = new();

    public Traffic Tcp { get; } = new();

    public void Send(ReadOnlySpan<byte> packet, long now)
    {
        var traffic = packet[ProtocolOffset] == (int)ProtocolType.Udp ? Udp : Tcp;
        var isPolicer = shape.BurstPackets > 0;
        var longestBacklog = isPolicer ? TicksToSend(shape.BurstPackets * FullPacket) : Ticks(shape.QueueMs);
        var start = Math.Max(now, _bottleneckFreeAt);
        if (_chance.NextDouble() * 100 < shape.LossPercent || start - now > longestBacklog)
        {
            traffic.CountLoss();
            return;
        }

        traffic.CountDelivery(packet.Length);
        _bottleneckFreeAt = start + TicksToSend(packet.Length);
        var departure = isPolicer ? now : _bottleneckFreeAt;
        var buffer = ArrayPool<byte>.Shared.Rent(packet.Length);
        packet.CopyTo(buffer);
        _underWay.Enqueue((departure + Ticks(shape.RoundTripMs / 2.0), buffer, packet.Length));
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

    private long TicksToSend(int bytes) =>
        shape.MegabitsPerSecond == 0 ? 0 : Ticks(bytes * 8 / (shape.MegabitsPerSecond * 1000.0));

    private static long Ticks(double milliseconds) => (long)(milliseconds * Stopwatch.Frequency / 1000);
}
