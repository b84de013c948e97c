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
    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Pods_ReplacedOneByOneByTheNextVersionAndBack_NoCallerSeesAnError()
    {
        await UpgradeAndRollBackAsync(pods: 4, NewSettings);
    }

    [Fact]
    public Task Pods_OfTheLastRelease_ReplacedWithTheSameSettingsAndBack_NoCallerSeesAnError() =>
        UpgradeAndRollBackAsync(pods: 3, []);

    /// <summary>Calls outlast a pause, and idempotent calls outlast an outage.</summary>
    [Theory]
    [InlineData("Auto")]
    [TierData(Tier.Nightly, "Tcp")]
    public async Task Pods_OfThisVersionAndTheRelease_GetThroughPausesAndAnOutage(string engine)
    {
        // The time itself is the subject: it's above the idle timeout.
        var silence = TimeSpan.FromSeconds(3.5);
        var old = await BuildAsync();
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

    /// <summary>Returns the program of the release.</summary>
    private static async Task<string> BuildAsync()
    {
        Needs.Scripts();
        await Requirements.CheckAsync();
        var script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        var root = await Shell.RunAsync("bash", [script, "0.6", "RpcNet.Hosts.Node", Repository.Configuration]);
        return Repository.Executable(Repository.Assets, "RpcNet.Hosts.Node", root.Trim());
    }

    private static async Task UpgradeAndRollBackAsync(int pods, Dictionary<string, string> newSettings)
    {
        var old = await BuildAsync();
        await using var bed = await TestBed.CreateAsync();
        for (var i = 0; i < pods; i++)
        {
            await TestBed.WaitReadyAsync(await bed.StartAsync($"orders-{i}", program: old));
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
                await TestBed.WaitReadyAsync(await bed.StartAsync(name, settings: settings, program: program));
                await TestBed.WaitForViewAsync(bed.Pods);
                await bed.WaitForCallsAsync(20);
            }
        }
    }
}
