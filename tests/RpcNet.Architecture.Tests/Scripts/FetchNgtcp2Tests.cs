using System.Diagnostics;

namespace RpcNet.Architecture.Tests.Scripts;

/// <summary>eng/fetch-ngtcp2.sh with the real apt, and a mirror in a folder.</summary>
[Tier(Tier.System)]
public sealed class FetchNgtcp2Tests : IDisposable
{
    // $1 is the version of the packages, and $2 the options of the source.
    private const string MakeMirror = """
        set -e
        rm -rf mirror && mkdir mirror && cd mirror
        for target in amd64:x86_64 arm64:aarch64; do
          for library in libngtcp2-16:libngtcp2.so.16 libngtcp2-crypto-gnutls8:libngtcp2_crypto_gnutls.so.8; do
            name=${library%:*} architecture=${target%:*} root=$(mktemp -d -p .)
            mkdir -p -m 755 $root/DEBIAN $root/usr/lib/${target#*:}-linux-gnu $root/usr/share/doc/$name
            echo "$name $architecture" >$root/usr/lib/${target#*:}-linux-gnu/${library#*:}
            echo MIT >$root/usr/share/doc/$name/copyright
            printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: m\nDescription: d\n' $name $1 $architecture >$root/DEBIAN/control
            file=$name-$architecture.deb
            dpkg-deb -Znone --build $root $file >/dev/null
            cat $root/DEBIAN/control >>Packages
            printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' $file $(stat -c %s $file) $(sha256sum <$file | cut -c 1-64) >>Packages
          done
        done
        echo "deb $2 copy:$PWD ./" >../debian.list
        """;

    private const string Trusted = "[trusted=yes]";

    private readonly string _root;

    public FetchNgtcp2Tests()
    {
        Needs.Scripts();
        Assert.SkipUnless(File.Exists("/usr/bin/apt-get"), "The test needs apt.");
        _root = Directory.CreateTempSubdirectory("rpcnet-fetch-").FullName;
    }

    private string Files => Path.Combine(_root, "cache", "files");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Fetch_InParallelAndThenOffline_GivesEveryBuildTheFiles()
    {
        await MakeMirrorAsync("99.0.0-1", Trusted);

        Assert.All(await Task.WhenAll(FetchAsync(), FetchAsync(), FetchAsync()), static result => Assert.Equal((0, ""), result));
        Directory.Delete(Path.Combine(_root, "mirror"), recursive: true);
        Assert.Equal((0, ""), await FetchAsync());

        Assert.Equal("libngtcp2-16 arm64\n", File.ReadAllText(Path.Combine(Files, "runtimes/linux-arm64/native/libngtcp2.so.16")));
        Assert.StartsWith("99.0.0-1\n", File.ReadAllText(Path.Combine(Files, "manifest.txt")));
    }

    [Theory]
    [InlineData("99.0.0-1", "", "apt can't download it")]
    [InlineData("1.11.0-1", Trusted, "it has libngtcp2-16 1.11.0-1, but RpcNet needs")]
    public async Task Fetch_UnsignedOrVulnerable_GivesNoFiles(string version, string options, string reason)
    {
        await MakeMirrorAsync(version, options);

        var (code, output) = await FetchAsync();

        Assert.Equal(1, code);
        Assert.Contains(reason, output);
        Assert.False(Directory.Exists(Files));
    }

    [Fact]
    public async Task Fetch_AfterAFailure_TriesAgainOnlyAnHourLater()
    {
        await MakeMirrorAsync("1.11.0-1", Trusted);
        await FetchAsync();
        await MakeMirrorAsync("99.0.0-1", Trusted);

        Assert.Matches("RpcNet needs .*to try again now", (await FetchAsync()).Output);
        File.SetLastWriteTimeUtc(Path.Combine(_root, "cache", "failure"), DateTime.UtcNow.AddHours(-2));
        Assert.Equal((0, ""), await FetchAsync());
    }

    private async Task MakeMirrorAsync(string version, string options) =>
        Assert.Equal((0, ""), await RunAsync(MakeMirror, version, options));

    private Task<(int Code, string Output)> FetchAsync() =>
        RunAsync("""RPCNET_DEBIAN_SOURCES=$PWD/debian.list "$1" cache""", Path.Combine(Repository.Root, "eng", "fetch-ngtcp2.sh"));

    private async Task<(int Code, string Output)> RunAsync(string script, params string[] arguments)
    {
        var (code, output) = await Shell.TryAsync(new ProcessStartInfo("bash", ["-c", $"exec 2>&1\n{script}", "bash", .. arguments])
        {
            WorkingDirectory = _root,
        });
        return (code, output);
    }
}
