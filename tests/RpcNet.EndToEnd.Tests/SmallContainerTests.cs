using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.EndToEnd.Tests;

/// <summary>A server with default settings and the heap of a 256 MiB container, and ten slow clients.</summary>
public sealed class SmallContainerTests
{
    public static IEnumerable<TheoryDataRow<string, string, int>> Cases =>
        from engine in new[] { "Ngtcp2", "Tcp", "SystemNetQuic" }
        from kind in new[] { "put", "put-items", "put-unread", "put-stream", "get-items", "get-large", "get-stream" }
        from calls in new[] { 300, 3000 }
        select new TheoryDataRow<string, string, int>(engine, kind, calls);

    [Fact]
    [Tier(Tier.System)]
    public Task Server_WithDownloadsThatAreReadLate_Survives() => RunAsync("Auto", "get-large", calls: 300, seconds: 2);

    [Theory]
    [Tier(Tier.Sweep)]
    [MemberData(nameof(Cases))]
    public Task Server_WithSlowPeers_Survives(string engine, string kind, int calls)
    {
        Assert.SkipWhen(engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported, "libngtcp2 can't be loaded.");
        Assert.SkipWhen(engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported, "libmsquic can't be loaded.");
        return RunAsync(engine, kind, calls, seconds: 8);
    }

    private static async Task RunAsync(string engine, string kind, int calls, int seconds)
    {
        var port = Ports.Find();
        var serving = Describe(engine, "serve", $"{port}");
        serving.Environment["DOTNET_GCHeapHardLimit"] = "0xC000000";
        serving.Environment["DOTNET_GCTotalPhysicalMemory"] = "0x10000000";
        await using var server = new ChildProcess(serving);
        await server.ExpectAsync("Application started", TimeSpan.FromMinutes(1));

        var output = await Shell.RunAsync(Describe(engine, "call", $"127.0.0.1:{port}", "10", $"{calls}", $"{seconds}", kind));

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        var report = Regex.Match(output, @"\| (ended=\d+ )?ok=\d+ (refused=\d+ )?\| server outOfMemory=0 peakMiB=(?<peak>\d+)");
        Assert.True(report.Success, output);

        // msquic's windows grow uncounted until the budget is tight: docs/reference/limits.md.
        if (engine != "SystemNetQuic" || calls <= 300)
        {
            Assert.InRange(int.Parse(report.Groups["peak"].Value, CultureInfo.InvariantCulture), 0, 255);
        }
    }

    private static ProcessStartInfo Describe(string engine, params string[] arguments) =>
        new(Repository.Executable(Repository.Assets, "RpcNet.SmallContainer"), arguments)
        {
            Environment = { ["DOTNET_ENVIRONMENT"] = "Development", ["RpcNet__Transport__Engine"] = engine },
        };
}
