using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Liveness;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>The real time, except that the test says how long connections have been quiet.</summary>
internal sealed class RestClock : TimeProvider
{
    private readonly FakeTimeProvider _quiet = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        (state is ConnectionRest ? _quiet : System).CreateTimer(callback, state, dueTime, period);

    public void Pass(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _quiet.Advance(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Lets quiet time pass until the connections rest. A busy machine can make a keep-alive late, which postpones that.</summary>
    public Task RestAsync(params IEnumerable<PeerWatch> watches) => Eventually.True(() =>
    {
        Pass(seconds: 30);
        return watches.All(static watch => watch.Rest > TimeSpan.Zero);
    });
}
