using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Moves shards in the balancer's place: at random, and far more often.</summary>
internal static class ShardShuffler
{
    public const int Threads = 4;

    public static Ngtcp2TransportOptions ByHand { get; } = new() { Processors = Threads, Balances = false };

    public static ListenerPort PortOf(Ngtcp2Pair pair) => ((Listener)pair.Listener).Port;

    /// <summary>With 0 stated threads, the listener's shards are shuffled once.</summary>
    public static async Task<Ngtcp2Pair> StartOnSeveralThreadsAsync(int ioThreads, string address)
    {
        Assert.SkipWhen(address.Contains(':') && !Socket.OSSupportsIPv6, "This machine has no IPv6.");
        var options = Ngtcp2Pair.ListenerOptions(new IPEndPoint(IPAddress.Parse(address), 0));
        if (ioThreads != 0)
        {
            return await Ngtcp2Pair.StartAsync(options, new() { IoThreads = ioThreads });
        }

        var pair = await Ngtcp2Pair.StartAsync(options, ByHand);
        Shuffle(PortOf(pair).Loops, new Random(1));
        await SettleAsync(PortOf(pair).Loops);
        return pair;
    }

    public static void Shuffle(LoopGroup group, Random random)
    {
        var shards = group.GetPlacement().Shards;
        group.Place(shards, [.. shards.Select(_ => random.Next(Threads))]);
    }

    /// <summary>Waits until the shards have reached their threads.</summary>
    public static Task SettleAsync(LoopGroup group) =>
        Eventually.True(() => group.GetPlacement().Shards.All(static shard => shard.Loop == shard.Destination && !shard.IsMoving));
}
