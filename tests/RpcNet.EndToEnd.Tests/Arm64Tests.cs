using System.Diagnostics;

namespace RpcNet.EndToEnd.Tests;

public sealed class Arm64Tests
{
    private const int CannotRunHere = 77;

    [Fact]
    public async Task Calls_UnderEmulation_WorkWithThePackagedLibngtcp2()
    {
        Assert.SkipUnless(
            Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all",
            "set RPCNET_TESTS=all: it downloads an emulator and runs for minutes");
        Needs.Scripts();
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(Repository.Root, "eng", "check-arm64.sh"))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();

        Assert.SkipWhen(process.ExitCode == CannotRunHere, output);
        Assert.True(process.ExitCode == 0, output + await errors);
        Assert.Contains("engine: Ngtcp2\n", output);
        Assert.EndsWith("all passed\n", output);
    }
}
