using System.Diagnostics;
using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Which copy of libngtcp2 a process loads. A folder in LD_LIBRARY_PATH stands in for the system's libraries.</summary>
[Tier(Tier.CI)]
public sealed class LibraryLoadingTests : IDisposable
{
    private const string Peer = "RpcNet.Transports.Peer";
    private const int Old = 0x010a00;
    private const int Vulnerable = 0x011600;
    private const int Future = 0x017f00;

    private static readonly string s_assets = $"runtimes/linux-{RuntimeInformation.ProcessArchitecture}/native".ToLowerInvariant();
    private static readonly string[] s_libraries = [NgApi.Library, NgCrypto.Library];

    private readonly DirectoryInfo _root;
    private readonly string _application;
    private readonly string _packaged;
    private readonly string _system;

    public LibraryLoadingTests()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        Assert.SkipWhen(PackagedBuild.PackageVersion is null, "The build couldn't download libngtcp2.");
        _root = Directory.CreateTempSubdirectory("rpcnet-loading-");
        _application = _root.CreateSubdirectory("application").FullName;
        _packaged = _root.CreateSubdirectory($"application/{s_assets}").FullName;
        _system = _root.CreateSubdirectory("system").FullName;
        string[] patterns = ["RpcNet.*.dll", "Microsoft.Extensions.*.dll", "PolyType.dll", "Nerdbank.*.dll", $"{Peer}.*.json"];
        foreach (var file in patterns.SelectMany(static p => Directory.GetFiles(AppContext.BaseDirectory, p)))
        {
            File.Copy(file, Path.Combine(_application, Path.GetFileName(file)));
        }

        CopyLibraries(_packaged);

        // The system's loader gives up at a file that isn't a library.
        Array.ForEach(s_libraries, name => File.WriteAllText(Path.Combine(_system, name), ""));
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task SystemWithoutLibngtcp2_ConnectsWithThePackagedCopy() =>
        Assert.Equal(["connected", .. FilesIn(_packaged)], await RunAsync("connect"));

    [Fact]
    public async Task NoCopyExceptInTheWorkingDirectory_IsUnsupportedAndNamesThePackages()
    {
        Directory.Delete(_packaged, recursive: true);
        CopyLibraries(_root.FullName);
        CopyLibraries(_root.CreateSubdirectory(s_assets).FullName);

        Assert.Matches("^unsupported: .*RpcNet.Transports.Ngtcp2.Native", Assert.Single(await RunAsync("connect")));
    }

    [Fact]
    public async Task SystemWithoutGnuTls_IsUnsupportedAndNamesThePackage()
    {
        File.WriteAllText(Path.Combine(_system, GnuTls.Library), "");

        Assert.Matches("^unsupported: GnuTLS .*(install|package) (libgnutls30|gnutls)", Assert.Single(await RunAsync("connect")));
    }

    [Fact]
    public async Task SystemWithTheSameBuild_ConnectsWithTheSystemsCopy()
    {
        CopyLibraries(_system);

        Assert.Equal(["connected", .. FilesIn(_system)], await RunAsync("connect"));
    }

    [Theory]
    [InlineData(Old, false)]
    [InlineData(Vulnerable, false)]
    [InlineData(Future, true)]
    public async Task SystemWithAnotherVersion_IsUsedOnlyIfNewerAndSound(int version, bool isUsed)
    {
        CopyLibraries(_system);
        SetVersion(_system, version);

        Assert.Equal(FilesIn(isUsed ? _system : _packaged), await RunAsync("load"));
    }

    [Fact]
    public void ThisProcess_WhateverTheSystemHas_UsesNoOlderVersionThanThePackaged() =>
        Assert.InRange(PackagedBuild.VersionNumber, Old, NativeLibraries.VersionNumber);

    [Fact]
    public void PackagedBuild_KnowsItsFilesByTheirContent()
    {
        var file = Path.Combine(_packaged, NgApi.Library);
        Assert.True(PackagedBuild.Contains(file));

        SetVersion(_packaged, PackagedBuild.VersionNumber);
        Assert.False(PackagedBuild.Contains(file));
    }

    [Fact]
    public async Task SystemWithoutTheHelper_ConnectsWithThePackagedCopy()
    {
        CopyLibraries(_system);
        File.WriteAllText(Path.Combine(_system, NgCrypto.Library), "");

        Assert.Equal(["connected", .. FilesIn(_packaged)], await RunAsync("connect"));
    }

    [Fact]
    public async Task VulnerableSystemCopy_WithoutAPackagedCopy_IsUsedAndReported()
    {
        Directory.Delete(_packaged, recursive: true);
        CopyLibraries(_system);
        SetVersion(_system, Vulnerable);

        Assert.Equal(["vulnerable", .. FilesIn(_system)], await RunAsync("load"));
    }

    [Fact]
    public async Task PackagedCopy_ReplacedByAVulnerableFile_IsReported()
    {
        SetVersion(_packaged, 0x010b00);

        Assert.Equal(["vulnerable", .. FilesIn(_packaged)], await RunAsync("load"));
    }

    [Fact]
    public async Task CopyThatOtherCodeHasLoaded_StaysTheOnlyOne()
    {
        CopyLibraries(_system);
        SetVersion(_system, Vulnerable);

        var report = await RunAsync("load", preload: Path.Combine(_system, NgApi.Library));

        Assert.Equal("vulnerable", report[0]);
        Assert.Equal(Path.Combine(_system, NgApi.Library), Assert.Single(report, static line => line.EndsWith(NgApi.Library, StringComparison.Ordinal)));
    }

    private static IEnumerable<string> FilesIn(string folder) => s_libraries.Select(name => Path.Combine(folder, name));

    private static void CopyLibraries(string folder) => Array.ForEach(
        s_libraries,
        name => File.Copy(Path.Combine(AppContext.BaseDirectory, s_assets, name), Path.Combine(folder, name), overwrite: true));

    /// <summary>Changes the number in the library's ngtcp2_info, and makes it a file that no package has.</summary>
    private static void SetVersion(string folder, int version)
    {
        var path = Path.Combine(folder, NgApi.Library);
        var bytes = File.ReadAllBytes(path);
        var info = bytes.AsSpan().LastIndexOf(MemoryMarshal.AsBytes<int>([1, PackagedBuild.VersionNumber]));
        MemoryMarshal.Write(bytes.AsSpan(info)[sizeof(int)..], version);
        File.WriteAllBytes(path, [.. bytes, 0]);
    }

    private async Task<List<string>> RunAsync(string action, string preload = "")
    {
        var output = await Shell.RunAsync(new ProcessStartInfo("dotnet", [Path.Combine(_application, $"{Peer}.dll"), "library", action])
        {
            WorkingDirectory = _root.FullName,
            Environment = { ["LD_LIBRARY_PATH"] = _system, ["LD_PRELOAD"] = preload },
        });
        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
