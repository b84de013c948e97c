using RpcNet.Balancing;
using RpcNet.Framing;

namespace RpcNet.Server.Internal;

/// <summary>The maximum age of connections, after which a client's new calls move to a new one. Thread-safe.</summary>
/// <param name="maxAge">Infinite for none.</param>
/// <param name="time">Seeds the jitter.</param>
internal sealed class ConnectionAge(TimeSpan maxAge, TimeProvider time)
{
    public const string Reason = Faults.MaxAge;

    private readonly RandomSource _random = new((ulong)time.GetTimestamp());

    /// <summary>Returns one connection's age: up to a fifth less, so that clients that connected together don't return together.</summary>
    public TimeSpan Draw() => maxAge == Timeout.InfiniteTimeSpan ? maxAge : maxAge * (1 - (0.2 * _random.NextDouble()));
}
