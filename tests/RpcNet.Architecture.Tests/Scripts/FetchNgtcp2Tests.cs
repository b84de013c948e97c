using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace RpcNet.Architecture.Tests.Scripts;

/// <summary>eng/fetch-ngtcp2.sh with the real apt, and a mirror in a folder.</summary>
[Tier(Tier.CI)]
public sealed class FetchNgtcp2Tests : IDisposable
{
    // $1 lists the versions of the packages, $2 is the options of the source, and $3 is added to the versions for arm64.
    private const string MakeMirror = """
        set -e
        rm -rf mirror && mkdir mirror && cd mirror
        for source in $1; do for target in amd64:x86_64 arm64:aarch64; do
          for library in libngtcp2-16:libngtcp2.so.16 libngtcp2-crypto-gnutls8:libngtcp2_crypto_gnutls.so.8; do
            name=${library%:*} architecture=${target%:*} root=$(mktemp -d -p .) version=$source
            [[ $architecture == amd64 ]] || version=$source$3
            mkdir -p -m 755 $root/DEBIAN $root/usr/lib/${target#*:}-linux-gnu $root/usr/share/doc/$name
            echo "$name $architecture $version" >$root/usr/lib/${target#*:}-linux-gnu/${library#*:}
            echo MIT >$root/usr/share/doc/$name/copyright
            printf 'Package: %s\nVersion: %s\nArchitecture: %s\nMaintainer: m\nDescription: d\n' \
              $name $version $architecture >$root/DEBIAN/control
            file=${name}_${version}_$architecture.deb
            dpkg-deb -Zxz -z1 --build $root $file >/dev/null
            cat $root/DEBIAN/control >>Packages
            printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' $file $(stat -c %s $file) $(sha256sum <$file | cut -c 1-64) >>Packages
          done
        done; done
        echo "deb $2 copy:$PWD ./" >../debian.list
        """;

    // Stands in for "dotnet run", which would compile the program for each call.
    private const string RunBuiltProgram = """
        #!/bin/sh
        while [ "$1" != -- ]; do shift; done
        shift
        exec dotnet "$PROGRAM" "$@"
        """;

    private const string Pinned = "50.0.0-1";
    private const string FromMirror = "RPCNET_DEBIAN_SOURCES=$PWD/debian.list";
    private const string FromFolder = "Ngtcp2Source=$PWD/mirror";
    private const string Trusted = "[trusted=yes]";

    private readonly string _root;

    public FetchNgtcp2Tests()
    {
        Needs.Scripts();
        Assert.SkipUnless(File.Exists("/usr/bin/apt-get"), "The test needs apt.");
        _root = Directory.CreateTempSubdirectory("rpcnet-fetch-").FullName;
        foreach (var script in new[] { "fetch-ngtcp2.sh", "apt-sources.sh" })
        {
            File.Copy(Path.Combine(Repository.Root, "eng", script), Path.Combine(_root, script));
        }

        WriteScript("run-built", RunBuiltProgram);
        File.WriteAllLines(Path.Combine(_root, "ngtcp2-manifest.txt"),
        [
            Pinned,
            Checksum("libngtcp2-16 arm64", "linux-arm64/native/libngtcp2.so.16"),
            Checksum("libngtcp2-crypto-gnutls8 arm64", "linux-arm64/native/libngtcp2_crypto_gnutls.so.8"),
            Checksum("libngtcp2-16 amd64", "linux-x64/native/libngtcp2.so.16"),
            Checksum("libngtcp2-crypto-gnutls8 amd64", "linux-x64/native/libngtcp2_crypto_gnutls.so.8"),
        ]);

        static string Checksum(string package, string file) =>
            $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes($"{package} {Pinned}\n")))}  runtimes/{file}";
    }

    private string Files => Path.Combine(_root, "cache", "files");

    private string Version => File.ReadLines(Path.Combine(Files, "manifest.txt")).First();

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Fetch_InParallelAndThenOffline_GivesEveryBuildTheFiles()
    {
        await MakeMirrorAsync("99.0.0-1", Trusted);

        Assert.All(await Task.WhenAll(FetchAsync(), FetchAsync(), FetchAsync()), static result => Assert.Equal((0, ""), result));
        Directory.Delete(Path.Combine(_root, "mirror"), recursive: true);
        Assert.Equal((0, ""), await FetchAsync());

        Assert.StartsWith("libngtcp2-16 arm64", File.ReadAllText(Path.Combine(Files, "runtimes/linux-arm64/native/libngtcp2.so.16")));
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

    [Theory]
    [InlineData(FromMirror, $"{Pinned} 99.0.0-1", "", Pinned, true)]
    [InlineData(FromMirror, "98.0.0-1 99.0.0-1", "+b1", "99.0.0-1", false)]
    [InlineData(FromMirror, Pinned, "+b1", Pinned, false)]
    [TierData(Tier.Nightly, FromFolder, Pinned, "", Pinned, true)]
    public async Task Fetch_PrefersThePinnedBuild_AndAReleaseTakesNoOther(
        string source, string offered, string rebuild, string taken, bool canRelease)
    {
        await MakeMirrorAsync(offered, Trusted, rebuild);

        Assert.Equal((0, ""), await FetchAsync(source));
        var (code, output) = await FetchAsync(source, "--release");

        Assert.Equal(taken, Version);
        Assert.Equal(canRelease, code == 0);
        Assert.Matches(canRelease ? "^$" : $"a release needs {Pinned} with the checksums", output);
    }

    [Fact]
    public async Task Release_AfterAFileHasChanged_GetsItAgain()
    {
        await MakeMirrorAsync(Pinned, Trusted);
        await FetchAsync(FromFolder);
        var library = Path.Combine(Files, "runtimes/linux-x64/native/libngtcp2.so.16");
        File.WriteAllText(library, "changed");

        Assert.Equal((0, ""), await FetchAsync(FromFolder, "--release"));

        Assert.StartsWith("libngtcp2-16 amd64", File.ReadAllText(library));
    }

    [Fact]
    public async Task Fetch_WhenTheNewestBuildNeedsANewerSystem_TakesAnEarlierOne()
    {
        await MakeMirrorAsync("98.0.0-1 99.0.0-1", Trusted);
        WriteScript("ldd", """
            #!/bin/sh
            ! grep -q 99.0 "$@" || echo "version GLIBC_9.9 not found"
            """);

        Assert.Equal((0, ""), await FetchAsync($"PATH=$PWD:$PATH {FromMirror}"));

        Assert.Equal("98.0.0-1", Version);
    }

    [Fact]
    public async Task Fetch_FromAFolder_NeedsNeitherAptNorDpkg()
    {
        await MakeMirrorAsync(Pinned, Trusted);
        await RunAsync("mkdir bin && ln -s /usr/bin/* bin && ln -sf $(command -v dotnet) bin && rm -f bin/{apt*,dpkg*,ar,xz}");

        Assert.Equal((0, ""), await FetchAsync($"PATH=$PWD/bin {FromFolder}", "--release"));
    }

    [Theory]
    [InlineData("ubuntu", "vendor.list", "has no Debian mirror")]
    [InlineData("debian", "vendor.list", "apt can't download it")]
    [InlineData("debian", "vendor.sources", "apt can't download it")]
    public async Task Fetch_WithAnotherVendorsSource_TakesNothingFromIt(string system, string file, string reason)
    {
        Assert.SkipUnless((await RunAsync("unshare -rm true")).Code == 0, "The test needs a mount namespace.");
        await MakeMirrorAsync(Pinned, Trusted);

        var (code, output) = await RunAsync(
            """
            mkdir -p apt/{sources.list.d,apt.conf.d} mirror/dists/forky/main/binary-{amd64,arm64,all}
            for folder in mirror/dists/forky/main/*; do cp mirror/Packages $folder; done
            echo "deb [trusted=yes] copy:$PWD/mirror stable main" >vendor.list
            printf 'Types: deb\nURIs: copy:%s\nSuites: stable\nComponents: main\nTrusted: yes\n' $PWD/mirror >vendor.sources
            mv $2 apt/sources.list.d
            echo 'APT::Sandbox::User "root";' >apt/apt.conf.d/user
            echo "ID=$1" >os-release
            unshare -rm sh -c 'mount --bind apt /etc/apt && mount --bind os-release /etc/os-release && ./fetch-ngtcp2.sh cache'
            """,
            system,
            file);

        Assert.Equal(1, code);
        Assert.Contains(reason, output);
    }

    [Fact]
    public async Task Script_InTheRepository_CompilesAndRunsTheProgram()
    {
        await MakeMirrorAsync("99.0.0-1", Trusted);
        var script = Path.Combine(Repository.Root, "eng", "fetch-ngtcp2.sh");

        Assert.Equal((0, ""), await RunAsync($"DOTNET_HOST_PATH= {FromMirror} \"$1\" 'a, b'", script));

        Assert.Equal("99.0.0-1", File.ReadLines(Path.Combine(_root, "a, b", "files", "manifest.txt")).First());
    }

    private void WriteScript(string name, string text)
    {
        File.WriteAllText(Path.Combine(_root, name), text);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Path.Combine(_root, name), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    private async Task MakeMirrorAsync(string versions, string options, string rebuild = "") =>
        Assert.Equal((0, ""), await RunAsync(MakeMirror, versions, options, rebuild));

    private Task<(int Code, string Output)> FetchAsync(string source = FromMirror, string options = "") =>
        RunAsync($"{source} ./fetch-ngtcp2.sh {options} cache");

    private async Task<(int Code, string Output)> RunAsync(string script, params string[] arguments)
    {
        var (code, output) = await Shell.TryAsync(new ProcessStartInfo("bash", ["-c", $"exec 2>&1\n{script}", "bash", .. arguments])
        {
            WorkingDirectory = _root,
            Environment =
            {
                ["Ngtcp2Source"] = null,
                ["RPCNET_DEBIAN_SOURCES"] = null,
                ["DOTNET_HOST_PATH"] = Path.Combine(_root, "run-built"),
                ["PROGRAM"] = Ngtcp2.FakeClone.BuiltProgram,
            },
        });
        return (code, output);
    }
}
