using RpcNet.Hosts.Tests.Bed;

namespace RpcNet.Hosts.Tests;

/// <summary>A rolling upgrade, and the way back, while every pod calls the others.</summary>
[Tier(Tier.Release)]
public sealed class UpgradeTests
{
    /// <summary>The next version of the application comes with other settings, as it does in practice.</summary>
    private static readonly Dictionary<string, string> NewSettings = new()
    {
        ["RpcNet__Transport__IdleTimeout"] = "00:00:04",
        ["RpcNet__Cluster__Profile"] = "Wan",
        ["RpcNet__Server__MaxMessageBytes"] = "8388608",
    };

    /// <summary>With the profile Wan, new pods need a minute until they count toward the quorum.</summary>
    [Theory]
    [Tier(Tier.Sweep)]
    [InlineData("0.1")]
    [InlineData("0.2")]
    [InlineData("0.3")]
    [InlineData("0.4")]
    public async Task Pods_ReplacedOneByOneByTheNextVersionAndBack_NoCallerSeesAnError(string release)
    {
        await UpgradeAndRollBackAsync(release, pods: 4, NewSettings);
    }

    [Fact]
    public Task Pods_OfTheLastRelease_ReplacedWithTheSameSettingsAndBack_NoCallerSeesAnError() =>
        UpgradeAndRollBackAsync("0.4", pods: 3, []);

    /// <summary>Version 0.1 knows neither intermediate authorities nor, for calls, a name that all members share.</summary>
    private static async Task UpgradeAndRollBackAsync(string release, int pods, Dictionary<string, string> newSettings)
    {
        Needs.Scripts();
        await Requirements.CheckAsync();
        var script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        var root = await Shell.RunAsync("bash", [script, release, "RpcNet.Hosts.Node", Repository.Configuration]);
        var old = Repository.Executable(Repository.Assets, "RpcNet.Hosts.Node", root.Trim());
        await using var bed = await (release == "0.1" ? TestBed.CreateAsync(certificates: CertificateStyle.RootWithAddresses) : TestBed.CreateAsync());
        for (var i = 0; i < pods; i++)
        {
            await TestBed.WaitReadyAsync(await StartAsync($"orders-{i}", old));
        }

        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(50);

        // A StatefulSet replaces the last pod first; each keeps its name and gets a new address.
        await ReplaceAllAsync(Pod.Program, newSettings);
        await ReplaceAllAsync(old);
        await bed.AssertNoFailuresAsync();

        async Task ReplaceAllAsync(string program, Dictionary<string, string>? settings = null)
        {
            for (var i = pods - 1; i >= 0; i--)
            {
                var name = $"orders-{i}";
                await bed.DeleteAsync(bed.Pods.Single(p => p.Name == name));
                await TestBed.WaitReadyAsync(await StartAsync(name, program, settings));
                await TestBed.WaitForViewAsync(bed.Pods);
                await bed.WaitForCallsAsync(20);
            }
        }

        Task<Pod> StartAsync(string name, string program, Dictionary<string, string>? settings = null) =>
            bed.StartAsync(name, settings: settings, program: program, advertisesPort: program == old && (release is "0.1" or "0.2"));
    }
}
