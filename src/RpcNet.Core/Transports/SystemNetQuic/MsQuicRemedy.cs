using System.Runtime.InteropServices;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Says what System.Net.Quic lacks on a system where it isn't supported.</summary>
internal static class MsQuicRemedy
{
    public static OSPlatform? CurrentSystem =>
        OperatingSystem.IsWindows() ? OSPlatform.Windows
        : OperatingSystem.IsMacOS() ? OSPlatform.OSX
        : OperatingSystem.IsLinux() ? OSPlatform.Linux
        : null;

    /// <param name="system">The operating system; null for one that .NET has no QUIC for.</param>
    /// <param name="hasIPv6">Whether IPv6 sockets can be created. msquic uses them for IPv4 too.</param>
    public static string For(OSPlatform? system, bool hasIPv6) =>
        system is null ? "System.Net.Quic isn't available on this operating system"
        : !hasIPv6 ? "System.Net.Quic needs IPv6 sockets, even for IPv4, and they're disabled here"
        : system == OSPlatform.Windows ? "System.Net.Quic needs Windows 11, Windows Server 2022 or later, with TLS 1.3 enabled"
        : system == OSPlatform.OSX
            ? "System.Net.Quic needs libmsquic, which can't be loaded: brew install libmsquic, "
                + "then start the program with DYLD_FALLBACK_LIBRARY_PATH=\"$(brew --prefix)/lib\""
        : "System.Net.Quic needs libmsquic, which can't be loaded: add Microsoft's package feed for this distribution, "
            + "then apt-get install libmsquic (Debian, Ubuntu) or dnf install libmsquic (Fedora, RHEL). "
            + "Alpine needs no feed: apk add libmsquic";
}
