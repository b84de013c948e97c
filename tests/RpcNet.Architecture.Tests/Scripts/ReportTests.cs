namespace RpcNet.Architecture.Tests.Scripts;

[Tier(Tier.CI)]
public sealed class ReportTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Run_WithAnUnhandledException_FailsAndEndsWithTheException(int exitCode)
    {
        using var machine = new FakeMachine();

        var (code, output) = await machine.RunWithoutTerminalAsync(
            $"CODE={exitCode} OUTPUT='[FATAL ERROR] System.IOException' ./run-tests.sh --ci --no-setup --no-build Fake");

        Assert.NotEqual(0, code);
        Assert.Contains("[FATAL ERROR] System.IOException", output.TrimEnd().Split('\n')[^4]);
    }
}
