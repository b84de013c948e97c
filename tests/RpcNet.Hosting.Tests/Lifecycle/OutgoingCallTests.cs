using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Testing.Hosting;

namespace RpcNet.Hosting.Tests.Lifecycle;

/// <summary>An application's clients work whenever its code runs.</summary>
public sealed class OutgoingCallTests
{
    public static MatrixTheoryData<TargetKind, bool, bool, string> Hosts =>
        new(Enum.GetValues<TargetKind>(), [false, true], [false, true], ["app", "other"]);

    public static MatrixTheoryData<TargetKind, string> Callees => new(Enum.GetValues<TargetKind>(), ["app", "other"]);

    [Theory]
    [OneStartForEachTarget]
    [MemberData(nameof(Hosts))]
    public async Task Call_InEveryPhase_IsAnswered(TargetKind kind, bool isServiceFirst, bool isConcurrent, string callee)
    {
        await using var app = new Application(kind) { IsServiceFirst = isServiceFirst, IsConcurrent = isConcurrent };

        // The host's own port closes in the last phase of the stop.
        var last = callee == "other" ? Phase.Dispose : isConcurrent ? Phase.Stop : Phase.Stopped;
        await AssertAnsweredAsync(app, callee, [.. Enum.GetValues<Phase>().Where(p => p <= last)]);
    }

    [Theory]
    [MemberData(nameof(Callees))]
    public async Task FirstCall_InTheLastPhase_IsAnswered(TargetKind kind, string callee)
    {
        await using var app = new Application(kind) { IsServiceFirst = true };
        await AssertAnsweredAsync(app, callee, [callee == "other" ? Phase.Dispose : Phase.Stopped]);
    }

    [Theory]
    [MemberData(nameof(Callees))]
    public async Task Handler_CallsDuringTheDrain_IsAnswered(TargetKind kind, string callee)
    {
        await using var app = new Application(kind);
        app.Add("other");
        app.Add("app", callee, answer: async question =>
        {
            await app.DelayAsync(2);
            return question == "outer" ? await app.ClientOf("app").AskAsync() : "app";
        });
        app.Add("caller", "app");
        await app.StartAsync("other", "app", "caller");
        var call = app.Cluster.RunAsync(() => app.ClientOf("caller").AskAsync("outer"));
        await app.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);

        await app.Cluster.StopAsync("app");

        Assert.Equal(callee, await app.FinishAsync(call));
        Assert.Empty(app.Errors);
    }

    [Fact]
    public async Task Member_WhoseSeedIsDown_CallsItself()
    {
        await using var app = new Application(TargetKind.Cluster);
        string? answer = null;
        app.Add("app", "app", async (p, _, _) => answer ??= await p.GetRequiredService<IAnswers>().AskAsync());
        await app.Cluster.StartAsync("app");
        Assert.Equal("app", answer);
    }

    [Fact]
    public async Task StartingMember_PrefersAReadyOneToItself()
    {
        await using var app = new Application(TargetKind.Cluster);
        string[]? answers = null;
        app.Add("app1");
        app.Add("app2", "app", async (p, _, _) =>
            answers ??= await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => p.GetRequiredService<IAnswers>().AskAsync())));
        await app.StartAsync("app1", "app2");
        Assert.Equal(["app1"], answers!.Distinct());
    }

    [Fact]
    public async Task ChannelMadeByHand_DuringTheStart_ReachesTheOwnServer()
    {
        await using var app = new Application(TargetKind.Address);
        string? answer = null;
        app.Add("app", hook: async (_, phase, _) =>
        {
            if (phase == Phase.Start)
            {
                await using var channel = TestHosting.CreateChannel(app.Cluster.Network.CreateTransport("own"), app.Cluster["app"].Address, app.Cluster.Time);
                answer = await channel.CreateClient<IAnswers>().AskAsync();
            }
        });
        await app.StartAsync("app");
        Assert.Equal("app", answer);
    }

    private static async Task AssertAnsweredAsync(Application app, string callee, Phase[] phases)
    {
        var answers = new ConcurrentDictionary<Phase, string>();
        IAnswers? client = null;
        app.Add("other");
        app.Add("app", callee, async (services, phase, _) =>
        {
            client ??= services.GetRequiredService<IAnswers>();
            if (phases.Contains(phase))
            {
                // By then every view of the cluster shows that this host drains.
                await app.DelayAsync(phase >= Phase.Stop ? 0.5 : 0);
                var error = await Record.ExceptionAsync(async () => answers[phase] = await client.AskAsync());
                answers.TryAdd(phase, $"{error?.Message}");
            }
        });

        await app.StartAsync("other", "app");
        await app.Cluster.StopAsync("app");

        Assert.All(phases, phase => Assert.True(answers[phase] == callee, answers[phase]));
        Assert.Empty(app.Errors);
    }
}
