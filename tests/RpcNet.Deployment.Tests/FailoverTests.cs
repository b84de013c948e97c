using System.Diagnostics;

namespace RpcNet.Deployment.Tests;

/// <summary>Worker processes that die or are replaced under load, over real QUIC; the program itself judges the run.</summary>
[Tier(Tier.CI)]
public sealed class FailoverTests
{
    [Theory]
    [InlineData("rolling --workers 2 --rate 100 --drain 2")]
    public Task Workers_DieOrAreReplacedUnderLoad_EveryPromiseIsKept(string arguments) => RunAsync(arguments);

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("kills")]
    [InlineData("kills --workers 3 --rate 150 --seconds 9 --every 3 --writes 0.5 --work 100")]
    [InlineData("kills --writes 1")]
    [InlineData("kills --hedge 100")]
    [InlineData("kills --writes 0.5 --strategy PeakEwma")]
    [InlineData("rolling")]
    [InlineData("outage")]
    public Task Workers_DieOrAreReplacedUnderLoadAtLength_EveryPromiseIsKept(string arguments)
    {
        return RunAsync(arguments);
    }

    [Fact]
    public async Task OneSlowAmongTen_Simulated_HardlyGetsCallsAndHardlyDelaysTheOthers()
    {
        var printed = await RunAsync("balancing", "verify --seconds 5");
        Assert.Contains("times that of ten healthy workers", printed, StringComparison.Ordinal);
    }

    private static async Task RunAsync(string arguments)
    {
        Engine.Require();
        Assert.SkipUnless(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(), "Workers are stopped with SIGTERM.");
        using var folder = new TempFolder();
        var printed = await RunAsync("failover", $"{arguments} --out {folder.Path}");
        Assert.Contains("kept   every count of calls in flight is 0 at the end", printed, StringComparison.Ordinal);
    }

    private static async Task<string> RunAsync(string command, string arguments)
    {
        var start = new ProcessStartInfo(Repository.Executable("benchmarks", "RpcNet.ClusterBenchmarks"), [command, .. arguments.Split(' ')]);
        var (code, printed) = await Shell.TryAsync(start, TimeSpan.FromMinutes(4));
        Assert.True(code == 0, printed);
        return printed;
    }
}
