using System.Diagnostics;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

/// <summary>Runs a test in a process of its own, whose heap is limited.</summary>
internal static class CappedProcess
{
    private const string Case = "RPCNET_CAPPED_CASE";

    /// <summary>Starts the process for the current test, or runs the test if this is that process.</summary>
    public static async Task RunAsync(int mebibytes, Func<Task> test)
    {
        var context = TestContext.Current;
        if (Environment.GetEnvironmentVariable(Case) is { } wanted)
        {
            // The process runs all cases of a theory.
            await (wanted == context.Test!.TestDisplayName ? test() : Task.CompletedTask);
            return;
        }

        var method = $"{context.TestClass!.TestClassName}.{context.TestMethod!.MethodName}";
        var start = new ProcessStartInfo("dotnet", [typeof(CappedProcess).Assembly.Location, "-noColor", "-method", method])
        {
            Environment = { [Case] = context.Test!.TestDisplayName, ["DOTNET_GCHeapHardLimit"] = $"{(long)mebibytes << 20:x}" },
        };
        var (code, output) = await Shell.TryAsync(start, cancellationToken: context.CancellationToken);
        Assert.True(code == 0 && output.Contains("Failed: 0") && !output.Contains("Total: 0"), output);
    }
}
