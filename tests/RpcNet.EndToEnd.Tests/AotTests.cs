using System.Diagnostics;

namespace RpcNet.EndToEnd.Tests;

public sealed class AotTests
{
    /// <summary>A natively compiled server and client make the four kinds of call, and nothing warns of trimming or AOT.</summary>
    [Fact]
    public async Task ClientAndServer_PublishedWithAot_PassTheFourKindsWithoutWarnings()
    {
        TestRun.RequireSlowTier("set RPCNET_TESTS=all: it compiles for minutes");
        Needs.Scripts();
        Engine.Require();
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "eng", "aot-check.sh"));
        var output = await Shell.RunAsync(start, cancellationToken: TestContext.Current.CancellationToken);
        Assert.EndsWith("aot-check: passed", output.TrimEnd());
    }
}
