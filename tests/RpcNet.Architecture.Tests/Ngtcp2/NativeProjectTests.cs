using System.IO.Compression;

namespace RpcNet.Architecture.Tests.Ngtcp2;

/// <summary>The build of RpcNet.Transports.Ngtcp2.Native. The tests need only the SDK.</summary>
[Tier(Tier.CI)]
public sealed class NativeProjectTests : IDisposable
{
    private const string Package = "RpcNet.Transports.Ngtcp2.Native.1.0.0.nupkg";

    private readonly FakeClone _clone = new();

    public void Dispose() => _clone.Dispose();

    [Fact]
    public async Task Pack_FirstWithoutASource_HasTheFilesOnceAMirrorIsNamed()
    {
        await using var mirror = new FakeMirror();
        mirror.Add(FakeClone.Pinned);
        var source = $"-p:Ngtcp2Source={mirror.Address}/debian";

        Assert.Contains("warning NGTCP2", await SucceedAsync("pack"));
        Assert.Equal(0, CountPackedLibraries());
        Assert.DoesNotContain("NGTCP2", await SucceedAsync("pack", source));

        Assert.Equal(4, CountPackedLibraries());
        _clone.AssertHas(FakeClone.Pinned);

        // Later builds don't even compile the program.
        Directory.Delete(Path.Combine(_clone.Root, "eng", "FetchNgtcp2"), recursive: true);
        Assert.DoesNotContain("NGTCP2", await SucceedAsync("build", source));
    }

    [Fact]
    public async Task Build_ForAnotherTargetWithARelativePath_TakesTheEarlierPackage()
    {
        const string Name = "it's $old, 100%; a=b & c.nupkg";
        File.WriteAllBytes(Path.Combine(_clone.Root, Name), FakeClone.Pinned.CreateNuGetPackage(FakeClone.Pinned.Manifest));
        _clone.Variables["Ngtcp2Source"] = Name;
        _clone.Variables["Platform"] = "arm64";
        _clone.Variables["RuntimeIdentifier"] = "linux-arm64";

        await SucceedAsync("build", "-p:RequireNgtcp2=true", "-p:OutputType=Library");

        _clone.AssertHas(FakeClone.Pinned);
    }

    [Fact]
    public async Task Build_WithASourceThatCannotBeUsed_FailsAndSaysWhy()
    {
        var (code, output) = await _clone.BuildAsync("build", "-p:Ngtcp2Source=eng");

        Assert.Matches("error NGTCP2: .*eng can't be used: it must have exactly one libngtcp2-16", output);
        Assert.Equal(1, code);
    }

    [Theory]
    [InlineData("Other", "Programs on this system don't use it")]
    [TierData(Tier.Nightly, "Musl", "apk add libmsquic")]
    [TierData(Tier.Nightly, "Linux", "use TCP, unless the system has a QUIC library")]
    public async Task Build_WithoutASource_WarnsWithTheLineToRun(string system, string effect)
    {
        var output = await SucceedAsync("build", $"-p:_SimulatedSystem={system}");

        Assert.Matches($"warning NGTCP2: .*{effect}.*dotnet build {FakeClone.Project} -p:Ngtcp2Source=", output);
    }

    [Fact]
    public async Task Release_WithoutASource_Fails()
    {
        var (code, output) = await _clone.BuildAsync("build", "-p:RequireNgtcp2=true");

        Assert.Matches("error NGTCP2: .*A release must include it", output);
        Assert.Equal(1, code);
    }

    private async Task<string> SucceedAsync(string command, params string[] options)
    {
        var (code, output) = await _clone.BuildAsync(command, ["-p:Version=1.0.0", .. options]);
        Assert.True(code == 0, output);
        return output;
    }

    private int CountPackedLibraries()
    {
        using var package = ZipFile.OpenRead(Path.Combine(_clone.Root, "artifacts", "packages", Package));
        return package.Entries.Count(static entry => entry.FullName.Contains("/native/", StringComparison.Ordinal));
    }
}
