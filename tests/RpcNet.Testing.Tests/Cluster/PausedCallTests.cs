using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Testing.Tests.Cluster;

[RpcService("tests.Held")]
public interface IHeld
{
    ValueTask<int> HoldAsync(byte[] document, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<int> ReadAsync(CancellationToken cancellationToken = default);

    IAsyncEnumerable<int> StreamAsync(CancellationToken cancellationToken = default);
}

/// <summary>Calls that can't move, while their server or their client stands still.</summary>
public sealed class PausedCallTests : IAsyncDisposable
{
    private static readonly string[] s_targets = ["server:61000", "cluster:role=server"];
    private static readonly string[] s_sides = ["server", "client"];
    private static readonly TimeSpan s_noticed = TimeSpan.FromSeconds(3);

    private readonly RpcTestCluster _cluster = new(new() { Links = new() { Latency = TimeSpan.FromMilliseconds(1) } });
    private readonly Held _service = new();
    private readonly List<Task> _calls = [];

    public static MatrixTheoryData<string, string> Sides { get; } = new(s_targets, s_sides);

    public static MatrixTheoryData<string, string, string> Pauses { get; } = new(s_targets, s_sides, ["Production", "Development"]);

    public static MatrixTheoryData<string, string, string> Failures { get; } =
        new(s_targets, s_sides, ["kill", "pause kill", "partition kill heal"]);

    private IHeld Client => _cluster["client"].Services.GetRequiredService<IHeld>().WithTimeout(TimeSpan.FromHours(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [MemberData(nameof(Pauses))]
    public async Task Pauses_OneAfterAnother_FailNoCall(string target, string side, string environment)
    {
        await BeginAsync(target, environment);
        await PauseAsync(side, environment == "Development" ? 400 : 30);
        await PauseAsync(side, 30);
        await AssertCallsFinishAsync();
    }

    [Theory]
    [MemberData(nameof(Sides))]
    public async Task Pause_InTheMiddleOfALargeRequest_FailsNoCall(string target, string side)
    {
        await BeginAsync(target, "Production");
        await CallAsync(() => Client.HoldAsync(new byte[4_000_000]).AsTask());
        await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        Assert.Equal(2, _service.Running);
        await PauseAsync(side, 30);
        await AssertCallsFinishAsync();
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Sides))]
    public async Task Pause_OfBothSides_FailsNoCall(string target, string longerSide)
    {
        await BeginAsync(target, "Production");
        await _cluster.PauseAsync(longerSide);
        await PauseAsync(s_sides.Single(s => s != longerSide), 20);
        await _cluster.ResumeAsync(longerSide);
        await AssertCallsFinishAsync();
    }

    [Theory]
    [MemberData(nameof(Sides))]
    public async Task Pause_WithoutEnd_EndsTheCallsAtThePauseTimeout(string target, string side)
    {
        await BeginAsync(target, "Production");
        await _cluster.PauseAsync(side);
        Assert.InRange((await _cluster.AdvanceUntilAsync(() => IsLost(side), TimeSpan.FromMinutes(1))).TotalSeconds, 38, 41);
    }

    [Theory]
    [MemberData(nameof(Sides))]
    public async Task Suspension_OfEitherMachine_FailsNoCall(string target, string side)
    {
        await BeginAsync(target, "Production");
        await _cluster.SuspendAsync(side);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await _cluster.ResumeAsync(side);
        await AssertCallsFinishAsync();
    }

    [Theory]
    [MemberData(nameof(Sides))]
    public async Task Resets_InTheMiddleOfALargeRequest_FailNoCall(string target, string side)
    {
        await BeginAsync(target, "Production");
        await CallAsync(() => Client.HoldAsync(new byte[4_000_000]).AsTask());
        for (var pause = 1; pause < 100; pause *= 2)
        {
            await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(pause));
            await _cluster.ResetConnectionsAsync(side);
        }

        await CallAsync(() => Client.HoldAsync([]).AsTask());
        await _cluster.AdvanceUntilAsync(() => _service.Running == 4, s_noticed);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        await AssertCallsFinishAsync();
    }

    [Theory]
    [InlineData("server", 5)]
    [InlineData("client", 7.5)]
    public async Task Reset_WithoutAWayBack_EndsTheCallsAfterSomeSeconds(string lostSide, double seconds)
    {
        await BeginAsync(s_targets[0], "Development");
        await _cluster.PartitionAsync(["server"], ["client"]);
        await _cluster.ResetConnectionsAsync("client");

        var waited = await _cluster.AdvanceUntilAsync(() => IsLost(lostSide), TimeSpan.FromMinutes(1));

        Assert.Equal(seconds, waited.TotalSeconds, tolerance: 0.1);
    }

    [Fact]
    public async Task Call_ToANodeThatHasStopped_FailsWithoutTheClock()
    {
        await using var cluster = new RpcTestCluster();
        cluster.Add("server", builder => builder.Services.AddSingleton(_service).AddRpcNet().AddService<IHeld, Held>());
        await cluster.StartAsync();
        var client = cluster["server"].CreateClient<IHeld>();
        await client.ReadAsync();
        await cluster.StopAsync("server");

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(client.ReadAsync()));

        Assert.Equal(RpcStatusCode.Unavailable, fault.Status);
    }

    [Fact]
    public async Task Reset_ByACrash_EndsTheCallsAtOnce()
    {
        await BeginAsync(s_targets[0], "Development");
        await _cluster.ResetConnectionsAsync("server");
        await _cluster.KillAsync("server");

        await _cluster.AdvanceUntilAsync(() => IsLost("server"), TimeSpan.FromSeconds(0.1));
    }

    [Theory]
    [MemberData(nameof(Failures))]
    public async Task Crash_IsNoticedAsSoonAsTheMachineCanBeReached(string target, string side, string steps)
    {
        await BeginAsync(target, "Development");
        foreach (var step in steps.Split(' '))
        {
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.False(IsLost(side));
            await (step switch
            {
                "kill" => _cluster.KillAsync(side),
                "pause" => _cluster.PauseAsync(side),
                "heal" => _cluster.HealAsync(),
                _ => _cluster.PartitionAsync(["server"], ["client"]),
            });
        }

        await _cluster.AdvanceUntilAsync(() => IsLost(side), s_noticed);
    }

    [Theory]
    [InlineData("Lan")]
    [InlineData("Wan")]
    public async Task Calls_ThatCanMove_LeaveAPausedServerInThreeSeconds(string profile)
    {
        await BeginAsync("cluster:serves=yes", "Development", profile);
        await _cluster.PauseAsync("server");
        await CallAsync(() => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Client.ReadAsync().AsTask())));
        await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        Assert.False(_calls[^1].IsCompleted);
        await _cluster.AdvanceUntilAsync(_calls[^1], s_noticed);

        await _cluster.AdvanceAsync(s_noticed);
        await CallAsync(() => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Client.HoldAsync([]).AsTask())));
        await _cluster.AdvanceUntilAsync(() => _service.Running == 22, TimeSpan.FromMilliseconds(100));
        await _cluster.ResumeAsync("server");
        await AssertCallsFinishAsync();
    }

    private bool IsLost(string side) => side == "client"
        ? _service.Running == 0
        : _calls.All(static c => c.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.Unavailable });

    private async Task BeginAsync(string target, string environment, string profile = "Lan")
    {
        foreach (var side in s_sides)
        {
            _cluster.Add(
                side,
                builder =>
                {
                    builder.Services.AddSingleton(_service);
                    var rpc = builder.Services.AddRpcNet().AddService<IHeld, Held>();
                    if (target.StartsWith("cluster:", StringComparison.Ordinal))
                    {
                        builder.Configuration["RpcNet:Cluster:Profile"] = profile;
                        rpc.AddCluster(o => (o.Tags["role"], o.Tags["serves"]) = (side, "yes"));
                    }

                    builder.Services.AddRpcClient<IHeld>(target);
                },
                new RpcTestNodeOptions { Environment = environment });
        }

        await _cluster.StartAsync();
        await _cluster.AdvanceAsync(s_noticed);
        await CallAsync(() => Client.HoldAsync([]).AsTask());
        await CallAsync(async () => Assert.Equal([1, 2], await Client.StreamAsync().ToListAsync()));
        await _cluster.AdvanceUntilAsync(() => _service.Running == 2, s_noticed);
    }

    private Task CallAsync(Func<Task> call) => _cluster.RunAsync(() =>
    {
        _calls.Add(call());
        return Task.CompletedTask;
    });

    private async Task PauseAsync(string side, int seconds)
    {
        await _cluster.PauseAsync(side);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        await _cluster.ResumeAsync(side);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
    }

    private async Task AssertCallsFinishAsync()
    {
        await CallAsync(() => Task.FromResult(_service.Released.TrySetResult()));
        await _cluster.AdvanceUntilAsync(Task.WhenAll(_calls), s_noticed);
        await Task.WhenAll(_calls);
    }

    private sealed class Held : IHeld
    {
        private int _running;

        public int Running => _running;

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask<int> HoldAsync(byte[] document, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _running);
            try
            {
                await Released.Task.WaitAsync(cancellationToken);
                return 2;
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }

        public ValueTask<int> ReadAsync(CancellationToken cancellationToken) => new(1);

        public async IAsyncEnumerable<int> StreamAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return 1;
            yield return await HoldAsync([], cancellationToken);
        }
    }
}
