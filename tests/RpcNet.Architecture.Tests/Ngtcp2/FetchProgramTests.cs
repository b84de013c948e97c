namespace RpcNet.Architecture.Tests.Ngtcp2;

/// <summary>The program in eng/FetchNgtcp2, with each kind of source. The tests need only .NET.</summary>
[Tier(Tier.CI)]
public sealed class FetchProgramTests : IAsyncDisposable
{
    private const string FirstDeb = $"{FakeBuild.Pool}/libngtcp2-16_50.0.0-1_arm64.deb";

    private static readonly FakeBuild s_pinned = FakeClone.Pinned;
    private static readonly FakeBuild s_changed = s_pinned with { Change = "changed" };

    private readonly FakeClone _clone = new();
    private readonly FakeMirror _mirror = new();

    private string Mirror => $"{_mirror.Address}/debian";

    public async ValueTask DisposeAsync()
    {
        await _mirror.DisposeAsync();
        _clone.Dispose();
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("/", "+b2")]
    public async Task Mirror_WithThePinnedBuild_GivesTheFiles(string slash, string rebuild)
    {
        _mirror.Add(s_changed);
        _mirror.Add(s_pinned with { Rebuild = rebuild });

        Assert.Equal((0, ""), await _clone.FetchAsync(Mirror + slash));

        _clone.AssertHas(s_pinned);
        Assert.Equal("forky 50.0.0-1\n", File.ReadAllText(Path.Combine(_clone.Files, "choice")));
    }

    [Fact]
    public async Task Mirror_ForParallelBuilds_IsAskedOnce()
    {
        _mirror.Add(s_pinned);

        var results = await Task.WhenAll(_clone.FetchAsync(Mirror), _clone.FetchAsync(Mirror), _clone.FetchAsync(Mirror));

        Assert.All(results, static result => Assert.Equal((0, ""), result));
        Assert.Equal(_mirror.Files.Count, _mirror.Requests.Count);
    }

    [Theory]
    [InlineData("changed", "libngtcp2-16_50.0.0-1_arm64.deb doesn't have the checksum")]
    [InlineData("missing", "it has no pool/main/n/ngtcp2/libngtcp2-16_50.0.0-1_arm64.deb")]
    [InlineData("page", "isn't a Debian package")]
    [InlineData("cut", "can't be unpacked: it's cut off")]
    [InlineData("huge", "is larger than 64 MiB")]
    [InlineData("busy", "got status 503")]
    public async Task Mirror_WithAFault_GivesTheReasonAndNoFiles(string fault, string reason)
    {
        _mirror.Add(fault == "changed" ? s_changed : s_pinned);
        switch (fault)
        {
            case "missing":
                _mirror.Files.Clear();
                break;
            case "page":
                _mirror.Files[FirstDeb] = [.. "<html>Sign in</html>"u8];
                break;
            case "cut":
                _mirror.Files[FirstDeb] = _mirror.Files[FirstDeb][..^20];
                break;
            case "huge":
                _mirror.Files[FirstDeb] = new byte[65 * 1024 * 1024];
                break;
            case "busy":
                _mirror.Status = 503;
                break;
        }

        await AssertRefusedAsync(Mirror, reason);
    }

    [Fact]
    public async Task Mirror_BehindAProxy_IsReachedThroughIt()
    {
        await using var proxy = new FakeMirror();
        proxy.Add(s_pinned);
        _clone.Variables["http_proxy"] = proxy.Address;
        _clone.Variables["no_proxy"] = "other";

        Assert.Equal((0, ""), await _clone.FetchAsync(Mirror));

        Assert.Empty(_mirror.Requests);
    }

    [Fact]
    public async Task Address_WithAPassword_SendsItButDoesNotPrintIt()
    {
        var (_, output) = await _clone.FetchAsync(Mirror.Replace("://", "://me:secret@") + "?token=secret");

        Assert.StartsWith($"{Mirror} can't be used", output);
        Assert.DoesNotContain("secret", output);
        Assert.Contains($"Authorization: Basic {Convert.ToBase64String("me:secret"u8)}", _mirror.Requests.First());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Package_WithThePinnedBuild_GivesTheFiles(bool isRemote)
    {
        _mirror.Files["native.nupkg"] = s_pinned.CreateNuGetPackage(s_pinned.Manifest);
        File.WriteAllBytes(Path.Combine(_clone.Root, "native.nupkg"), _mirror.Files["native.nupkg"]);

        Assert.Equal((0, ""), await _clone.FetchAsync(isRemote ? $"{_mirror.Address}/native.nupkg" : "native.nupkg"));

        _clone.AssertHas(s_pinned);
    }

    [Fact]
    public async Task Package_WithOtherFiles_IsRefusedWhateverItsManifestSays()
    {
        _mirror.Files["liar.nupkg"] = s_changed.CreateNuGetPackage(s_pinned.Manifest);
        _mirror.Files["honest.nupkg"] = s_changed.CreateNuGetPackage(s_changed.Manifest);
        _mirror.Files["page.nupkg"] = [.. "<html>Sign in</html>"u8];

        await AssertRefusedAsync($"{_mirror.Address}/liar.nupkg", "libngtcp2.so.16 has another checksum");
        await AssertRefusedAsync($"{_mirror.Address}/honest.nupkg", "libngtcp2.so.16 has another checksum");
        await AssertRefusedAsync($"{_mirror.Address}/page.nupkg", "isn't a NuGet package");
    }

    [Fact]
    public async Task Folder_WithAnotherBuild_IsTakenOnlyFromTheScript()
    {
        var newer = new FakeBuild("99.0.0-1");
        _clone.WriteDebs("newer", newer);
        _clone.WriteDebs("pinned", s_pinned);

        await AssertRefusedAsync("newer", "it has a build of 99.0.0-1");
        Assert.Equal((0, ""), await _clone.FetchAsync("", "--debs", "newer"));
        _clone.AssertHas(newer);
        Assert.Equal((0, ""), await _clone.FetchAsync("pinned"));
        _clone.AssertHas(s_pinned);
    }

    [Fact]
    public async Task Files_ForAnEarlierPin_AreRemovedEvenIfTheSourceFails()
    {
        _mirror.Add(s_pinned);
        Assert.Equal((0, ""), await _clone.FetchAsync(Mirror));
        _clone.Pin(new FakeBuild("51.0.0-1"));

        await AssertRefusedAsync("mirror/debian", "neither a file, a folder, nor an address");
    }

    private async Task AssertRefusedAsync(string source, string reason)
    {
        var (code, output) = await _clone.FetchAsync(source);

        Assert.StartsWith($"{source} can't be used: ", output);
        Assert.Contains(reason, output);
        Assert.Equal(1, code);
        Assert.False(Directory.Exists(_clone.Files));
    }
}
