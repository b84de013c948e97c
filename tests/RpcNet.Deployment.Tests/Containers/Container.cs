using System.Text.Json;
using RpcNet.SmallContainer;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests.Containers;

/// <summary>Runs workloads with the memory limits of a container, and states what their results must show.</summary>
internal static class Container
{
    public const int MiB = 1 << 20;

    public static async Task<WorkloadResult> RunAsync(Workload workload)
    {
        Assert.SkipWhen(workload.Engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported, "libngtcp2 can't be loaded.");
        Assert.SkipWhen(workload.Engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported, "libmsquic can't be loaded.");
        var program = Repository.Executable(Repository.Assets, "RpcNet.SmallContainer");
        var json = JsonSerializer.Serialize(workload);
        var run = await Shell.TryAsync(new(program, [json, "run", $"{Ports.Find()}", $"{Ports.Find()}"]), TimeSpan.FromMinutes(5));
        TestContext.Current.TestOutputHelper!.WriteLine($"{json}\n{run.StandardOutput}");
        return run.ExitCode == 0 ? JsonSerializer.Deserialize<WorkloadResult>(run.StandardOutput)! : new(Server: null, [], []);
    }

    public static void AssertAlive(WorkloadResult result)
    {
        Assert.NotNull(result.Server);
        Assert.Equal(["ok"], result.Light.Keys);
    }

    public static void AssertOutcomes(WorkloadResult result, params string[] allowed)
    {
        AssertAlive(result);
        Assert.Equal(0, result.Server!.OutOfMemory);
        Assert.Empty(result.Loads.SelectMany(static load => load.Outcomes).ExceptBy(allowed, static outcome => outcome.Key));
    }
}
