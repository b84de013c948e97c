namespace RpcNet.Deployment.Tests;

public sealed class Arm64Tests
{
    private const int CannotRunHere = 77;

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Calls_UnderEmulation_WorkWithThePackagedLibngtcp2()
    {
        Needs.Scripts();
        var (code, output, errors) = await Shell.TryAsync(Path.Combine(Repository.Root, "eng", "check-arm64.sh"), []);

        Assert.SkipWhen(code == CannotRunHere, output);
        Assert.True(code == 0, output + errors);
        Assert.Contains("engine: Ngtcp2\n", output);
        Assert.EndsWith("all passed\n", output);
    }
}
