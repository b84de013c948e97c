using System.Runtime.InteropServices;
using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

public sealed class MsQuicRemedyTests
{
    [Theory]
    [InlineData("OSX", true, "brew install libmsquic, then start the program with DYLD_FALLBACK_LIBRARY_PATH=\"$(brew --prefix)/lib\"")]
    [InlineData("WINDOWS", true, "Windows 11")]
    [InlineData("LINUX", true, "apt-get install libmsquic")]
    [InlineData("LINUX", true, "apk add libmsquic")]
    [InlineData("LINUX", false, "IPv6")]
    public void For_ASystem_NamesItsRemedy(string system, bool hasIPv6, string expected) =>
        Assert.Contains(expected, MsQuicRemedy.For(OSPlatform.Create(system), hasIPv6), StringComparison.Ordinal);
}
