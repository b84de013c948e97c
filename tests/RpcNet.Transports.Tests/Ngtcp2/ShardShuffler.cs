using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Moves shards in the balancer's place: at random, and far more often.</summary>
internal static class ShardShuffler
{
    public const int Threads = 4;

    public static void Shuffle(LoopGroup group, Random random)
    {
        var shards = group.GetPlacement().Shards;
        group.Place(shards, [.. shards.Select(_ => random.Next(Threads))]);
    }

    /// <summary>Waits until the shards have reached their threads.</summary>
    public static Task SettleAsync(LoopGroup group) =>
        Eventually.True(() => group.GetPlacement().Shards.All(static shard => shard.Loop == shard.Destination && !shard.IsMoving));
}
