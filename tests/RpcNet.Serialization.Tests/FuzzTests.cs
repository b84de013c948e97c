using System.Diagnostics;
using RpcNet.Fuzz;

namespace RpcNet.Serialization.Tests;

/// <summary>The targets of eng/fuzz.sh.</summary>
public sealed class FuzzTests(ITestOutputHelper output)
{
    public static TheoryData<string> Targets => [.. FuzzTarget.All.Keys];

    [Theory]
    [MemberData(nameof(Targets))]
    public void Corpus_OfEachTarget_IsReadOrRefused(string target)
    {
        var inputs = Corpus.Read(target).Concat(FuzzTarget.All[target].Seeds()).ToList();
        Assert.All(inputs, FuzzTarget.All[target].Run);
        output.WriteLine($"{inputs.Count} inputs");
    }

    [Fact]
    public async Task Fuzzer_RunShortly_FindsNothing()
    {
        Assert.SkipUnless(Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all", "set RPCNET_TESTS=all: it fuzzes for minutes");
        Needs.Scripts();
        var root = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(root!.FullName, "RpcNet.sln")))
        {
            root = root.Parent;
        }

        using var fuzzer = Process.Start(new ProcessStartInfo(Path.Combine(root.FullName, "eng/fuzz.sh"), ["--seconds", "20"]) { RedirectStandardOutput = true })!;
        var text = await fuzzer.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await fuzzer.WaitForExitAsync(TestContext.Current.CancellationToken);
        output.WriteLine(text);
        Assert.True(fuzzer.ExitCode == 0, text);
    }
}
