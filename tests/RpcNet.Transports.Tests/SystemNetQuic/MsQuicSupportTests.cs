using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
public sealed class MsQuicSupportTests
{
    [Theory]
    [InlineData("2.5.10", 11, true, true)]
    [InlineData("2.7.0", 11, true, true)]
    [InlineData("2.5.10", 12, true, false)]
    [InlineData("2.5.10", 11, false, false)]
    [InlineData("3.0.0", 11, true, false)]
    [InlineData(null, 11, true, false)]
    public void PrivateMembers_AreUsedOnlyWithCheckedVersions(string? library, int runtime, bool exist, bool areUsed)
    {
        var support = new MsQuicSupport(Parse(library), runtime, exist);

        Assert.Equal(areUsed, support.ReachesConnections);
        Assert.True(areUsed || support.Limitation is not null);
    }

    [Theory]
    [InlineData("2.2.2", true, false)]
    [InlineData("2.3.0", true, true)]
    [InlineData("2.6.0", true, true)]
    [InlineData("2.7.0", false, false)]
    [InlineData("3.4.0", false, false)]
    [InlineData(null, false, false)]
    public void PrivateParameters_AreUsedOnlyWithCheckedVersions(string? library, bool hasPadding, bool hasFeatures)
    {
        var support = new MsQuicSupport(Parse(library), Runtime: 11, HasMembers: true);

        Assert.Equal((hasPadding, hasFeatures), (support.HasPingPadding, support.HasDatapathFeatures));
        Assert.Equal(hasPadding, support.Limitation is null);
    }

    [Fact]
    public void ThisRuntime_HasThePrivateMembers_AndItsMsQuicIsFound()
    {
        Assert.True(MsQuicParameters.HasMembers);
        Assert.True(PreparedConnect.HasMembers);
        Assert.Equal(SystemNetQuicTransport.IsSupported, MsQuicSupport.Current.ReachesConnections);
    }

    [Fact]
    public void TryFindOnlyModule_FindsWhatIsLoaded()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS doesn't list the modules of a process.");
        var name = OperatingSystem.IsWindows() ? "CoreCLR.dll" : "libCoreCLR.so";

        Assert.True(MsQuicLibrary.TryFindOnlyModule(name, out var library));
        Assert.True(NativeLibrary.TryGetExport(library, "coreclr_initialize", out _));
        Assert.False(MsQuicLibrary.TryFindOnlyModule("absent.dll", out _));
    }

    internal static Version? Parse(string? version) => version is null ? null : new Version(version);
}
