using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Balancing;
using RpcNet.Resolvers;

namespace RpcNet.Cluster.Tests.Balancing;

/// <summary>Only a call that starts after a server's failure shows that the server works again.</summary>
public sealed class TrialTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Answer_ToACallFromBeforeTheFailure_KeepsThePause(int ticks)
    {
        var (selector, worker) = CreateSelector();
        var startedAt = _time.GetTimestamp();
        _time.Advance(TimeSpan.FromTicks(ticks));
        Pause(selector, worker);

        Answer(selector, worker, startedAt);

        Assert.Equal([worker], FindSkipped(selector));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Answer_ToATrial_EndsThePause(int ticks)
    {
        var (selector, worker) = CreateSelector();
        Pause(selector, worker);
        _time.Advance(TimeSpan.FromTicks(ticks));
        Assert.True(selector.TrySelect(default, [.. selector.Endpoints.Where(e => e != worker)], out _, kind: this));

        Answer(selector, worker, _time.GetTimestamp());

        Assert.Empty(FindSkipped(selector));
    }

    private (EndpointSelector Selector, RpcEndpoint Worker) CreateSelector()
    {
        var pool = new EndpointPool("test", new RpcBalancingOptions(), _time, new RandomSource(1), NullLogger.Instance);
        pool.Apply([.. Enumerable.Range(0, 3).Select(static w => new ResolvedEndpoint($"{w}", new(IPAddress.Loopback, w)))]);
        var selector = pool.CreateSelector("test");
        return (selector, selector.Endpoints[0]);
    }

    private void Pause(EndpointSelector selector, RpcEndpoint worker)
    {
        for (var i = 0; i < 5; i++)
        {
            selector.Health.Record(worker, kind: this, duration: null, CallOutcome.Error);
        }

        Assert.Equal([worker], FindSkipped(selector));
    }

    private void Answer(EndpointSelector selector, RpcEndpoint worker, long startedAt) =>
        selector.Health.Record(worker, kind: this, duration: null, CallOutcome.Answered, startedAt: startedAt);

    private List<RpcEndpoint> FindSkipped(EndpointSelector selector) => selector.Health.FindLimits(this)!.FindSkipped();
}
