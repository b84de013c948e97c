using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>A rolling upgrade, and the way back, while every pod calls the others.</summary>
[Tier(Tier.CI)]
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
    [Tier(Tier.Nightly)]
    [InlineData("0.1")]
    [InlineData("0.2")]
    [InlineData("0.3")]
    [InlineData("0.4")]
    [InlineData("0.5")]
    public async Task Pods_ReplacedOneByOneByTheNextVersionAndBack_NoCallerSeesAnError(string release)
    {
        await UpgradeAndRollBackAsync(release, pods: 4, NewSettings);
    }

    [Fact]
    public Task Pods_OfTheLastRelease_ReplacedWithTheSameSettingsAndBack_NoCallerSeesAnError() =>
        UpgradeAndRollBackAsync("0.5", pods: 3, []);

    /// <summary>Since 0.4, calls outlast a pause, and idempotent calls outlast an outage.</summary>
    [Theory]
    [TierData(Tier.Nightly, "0.4", "Auto")]
    [TierData(Tier.Nightly, "0.4", "Tcp")]
    [InlineData("0.5", "Auto")]
    [TierData(Tier.Nightly, "0.5", "Tcp")]
    public async Task Pods_OfThisVersionAndARelease_GetThroughPausesAndAnOutage(string release, string engine)
    {
        // The time itself is the subject: it's above the idle timeout.
        var silence = TimeSpan.FromSeconds(3.5);
        var old = await BuildAsync(release);
        var settings = new Dictionary<string, string> { ["RpcNet__Transport__Engine"] = engine };
        await using var bed = await TestBed.CreateAsync();
        await TestBed.WaitReadyAsync(await bed.StartAsync("orders-0", settings: settings, program: old));
        await bed.StartInOrderAsync(1, from: 1, settings);
        await bed.WaitForAnswersFromAllAsync();

        foreach (var pod in bed.Pods)
        {
            await bed.WaitForCallsAsync(40);
            pod.Signal(ProcessSignal.Stop);
            await Task.Delay(silence, TestContext.Current.CancellationToken);
            pod.Signal(ProcessSignal.Continue);
            await TestBed.WaitForViewAsync(bed.Pods);
        }

        // A pause takes most of a call's time, but no connection may end.
        await bed.WaitForCallsAsync(40);
        await bed.AssertNoFailuresAsync(except: static (_, f) => f.Status == "DeadlineExceeded");

        var cutAt = DateTimeOffset.UtcNow;
        await bed.Network.CutAsync([bed.Pods[0]], [bed.Pods[1]]);
        await Task.Delay(silence, TestContext.Current.CancellationToken);
        await bed.Network.HealAsync();
        await TestBed.WaitForViewAsync(bed.Pods);
        await bed.WaitForCallsAsync(60);
        await bed.AssertNoFailuresAsync(except: (_, f) => f.At < cutAt || f.Method is "Place" or "List");
    }

    /// <summary>Returns the program of a release.</summary>
    private static async Task<string> BuildAsync(string release)
    {
        Needs.Scripts();
        await Requirements.CheckAsync();
        var script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        var root = await Shell.RunAsync("bash", [script, release, "RpcNet.Hosts.Node", Repository.Configuration]);
        return Repository.Executable(Repository.Assets, "RpcNet.Hosts.Node", root.Trim());
    }

    /// <summary>Version 0.1 knows neither intermediate authorities nor, for calls, a name that all members share.</summary>
    private static async Task UpgradeAndRollBackAsync(string release, int pods, Dictionary<string, string> newSettings)
    {
        var old = await BuildAsync(release);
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
