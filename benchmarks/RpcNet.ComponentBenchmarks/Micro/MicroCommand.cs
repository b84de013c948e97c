using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Diagnosers;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;

namespace RpcNet.ComponentBenchmarks.Micro;

/// <summary>Runs the classes of this folder with BenchmarkDotNet.</summary>
internal static class MicroCommand
{
    public static int Run(string[] args)
    {
        // In this process: the project that BenchmarkDotNet would generate inherits the repository's build policy and fails on it.
        var job = (args.Contains("--quick") ? Job.ShortRun : Job.MediumRun).WithToolchain(InProcessEmitToolchain.Instance);
        var config = DefaultConfig.Instance.AddJob(job).AddDiagnoser(MemoryDiagnoser.Default);
        BenchmarkSwitcher.FromAssembly(typeof(MicroCommand).Assembly).Run([.. args.Where(static a => a != "--quick")], config);
        return 0;
    }
}
