using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Testing.Tests.Support;

namespace RpcNet.Testing.Tests.Cluster;

/// <summary>A machine that is suspended, and one whose time of day is set.</summary>
[Tier(Tier.CI)]
public sealed class SuspensionTests
{
    private static readonly string[] Names = ["a", "b", "c", "d", "e"];
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, LogLines> _logs = Names.ToDictionary(static n => n, static _ => new LogLines());

    [Fact]
    public async Task Suspended_TimersKeepWhatIsLeftOfThem_AndOnlyTheTimeOfDayGoesOn()
    {
        await using var cluster = await StartAsync();
        var time = cluster["b"].Services.GetRequiredService<TimeProvider>();
        var (began, day) = (time.GetTimestamp(), time.GetUtcNow());
        var fired = new List<double>();
        await using var soon = Create(5, -1);
        await using var late = Create(100, -1);
        await using var periodic = Create(40, 40);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
        await cluster.SuspendAsync("b");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(4, time.GetElapsedTime(began).TotalSeconds);
        Assert.Empty(fired);

        await cluster.ResumeAsync("b");
        Assert.Equal(4, time.GetElapsedTime(began).TotalSeconds);
        Assert.Equal(64, (time.GetUtcNow() - day).TotalSeconds);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(100));
        Assert.Equal([5, 40, 80, 100], fired);

        ITimer Create(double due, double period) => time.CreateTimer(
            _ => fired.Add(time.GetElapsedTime(began).TotalSeconds),
            null,
            TimeSpan.FromSeconds(due),
            period < 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(period));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(3600)]
    public async Task Suspended_UntilTheOthersRemovedIt_AccusesNobodyAndIsBack(int seconds)
    {
        await using var cluster = await StartAsync();
        await cluster.SuspendAsync("b");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        Assert.All(Names.Where(static n => n != "b"), n => Assert.Equal(["a", "c", "d", "e"], Members(cluster, n)));

        await cluster.ResumeAsync("b");
        await cluster.AdvanceUntilAsync(() => Names.All(n => Members(cluster, n).SequenceEqual(Names)), Soon);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.All(Names, n => Assert.Equal(Names, Members(cluster, n)));
        Assert.Equal(0, _logs["b"].Count(" failed"));
        Assert.All(Names.Where(static n => n != "b"), n => Assert.Equal(1, _logs[n].Count(" failed")));
    }

    [Theory]
    [InlineData(3600)]
    [InlineData(-3600)]
    [InlineData(3)]
    [TierData(Tier.Nightly, -3)]
    public async Task TimeOfDay_SetWhileCallsRun_HarmsNobody(int seconds)
    {
        await using var cluster = await StartAsync();
        var call = cluster["b"].CreateClient<IEcho>().WithTimeout(TimeSpan.FromSeconds(2)).EchoAsync("x").AsTask();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));
        await cluster.ChangeTimeOfDayAsync("b", TimeSpan.FromSeconds(seconds));
        Assert.Equal(TimeSpan.FromSeconds(0.5), await cluster.AdvanceUntilAsync(call, Soon));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.All(Names, n => Assert.Equal(Names, Members(cluster, n)));
        Assert.All(_logs.Values, static log => Assert.Equal(0, log.Count(" failed")));

        // A node that starts again afterwards counts as the newer one, also where its clock was set back.
        await cluster.KillAsync("b");
        await cluster.StartAsync("b");
        await cluster.AdvanceUntilAsync(() => Names.All(n => Members(cluster, n).SequenceEqual(Names)), Soon);
    }

    private static string[] Members(RpcTestCluster cluster, string node) =>
        [.. cluster[node].Services.GetRequiredService<IClusterMembership>().Members.Where(static m => m.State == MemberState.Alive).Select(static m => m.Name)];

    private async Task<RpcTestCluster> StartAsync()
    {
        var cluster = new RpcTestCluster();
        foreach (var name in Names)
        {
            cluster.Add(name, Configure);
        }

        await cluster.StartAsync();
        await cluster.AdvanceUntilAsync(() => Names.All(n => Members(cluster, n).Length == Names.Length), Soon);

        // Everybody has been probed, and has heard everybody's heartbeats.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        return cluster;
    }

    private void Configure(HostApplicationBuilder builder)
    {
        builder.Logging.AddProvider(_logs[builder.Environment.ApplicationName]);
        builder.Services.AddScoped<EchoWork>();
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet"))
            .AddService<IEcho, SlowEcho>()
            .AddCluster(o => o.Tags["label"] = builder.Environment.ApplicationName);
    }
}
