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
    [Tier(Tier.Nightly)]
    public async Task Fuzzer_RunShortly_FindsNothing()
    {
        Needs.Scripts();
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "eng/fuzz.sh"), ["--seconds", "20"]);
        var (code, text) = await Shell.TryAsync(start, cancellationToken: TestContext.Current.CancellationToken);
        output.WriteLine(text);
        Assert.True(code == 0, text);
    }
}
