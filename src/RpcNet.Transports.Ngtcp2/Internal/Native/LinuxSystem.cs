using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>Says how to get a missing library on one Linux system with glibc.</summary>
/// <param name="OsRelease">The text of /etc/os-release.</param>
/// <param name="Installer">The package manager's command; null if there's none, as in a chiseled image.</param>
internal sealed record LinuxSystem(string OsRelease, string? Installer, Architecture Architecture)
{
    private static readonly string[] s_installers = ["apt-get", "dnf", "tdnf", "microdnf", "zypper"];

    // The first releases whose libngtcp2 has version 1.11 or later.
    private static readonly Version s_firstDebian = new(13, 0);
    private static readonly Version s_firstUbuntu = new(25, 4);

    public static LinuxSystem Detect() => new(
        ReadOsRelease(),
        Array.Find(s_installers, static name => File.Exists($"/usr/bin/{name}")),
        RuntimeInformation.ProcessArchitecture);

    public string ExplainMissingGnuTls()
    {
        // Where the package is called libgnutls30t64, apt finds it by its earlier name too.
        var family = $"{GetField("ID")} {GetField("ID_LIKE")}".Split(' ');
        var package = family.Any(static id => id is "debian" or "ubuntu" or "suse") ? "libgnutls30" : "gnutls";
        var problem = $"GnuTLS 3.7.2 or later ({GnuTls.Library}) can't be loaded.";
        if (Installer is null)
        {
            return $"{problem} Use a system or an image that has the package {package}.";
        }

        return $"{problem} To install it: {Installer} install {package}.";
    }

    /// <param name="wasPackaged">Whether RpcNet was built with its own copy of libngtcp2.</param>
    public string ExplainMissingNgtcp2(bool wasPackaged)
    {
        var reason = $"No {NgApi.Library} of version 1.11 or later can be loaded with its GnuTLS helper. "
            + ExplainMissingCopy(wasPackaged);
        if (Installer is not null && FindNgtcp2Package() is { } package)
        {
            return $"{reason} To use the system's library: {Installer} install {package}.";
        }

        return reason;
    }

    private static string ReadOsRelease()
    {
        try
        {
            return File.ReadAllText("/etc/os-release");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private string ExplainMissingCopy(bool wasPackaged)
    {
        if (Architecture is not (Architecture.X64 or Architecture.Arm64))
        {
            return "RpcNet has a copy only for x64 and Arm64.";
        }

        if (!wasPackaged)
        {
            return "RpcNet was built without its copy (warning NGTCP2). Build RpcNet again with "
                + "-p:Ngtcp2Source=http://MIRROR/debian, where MIRROR is a Debian mirror.";
        }

        return "Deploy the application with the native files of the package RpcNet.Transports.Ngtcp2.Native.";
    }

    private string? FindNgtcp2Package()
    {
        // Debian's testing has no number, and is newer than every release.
        var number = GetField("VERSION_ID");
        _ = Version.TryParse($"{number}.0", out var version);
        return GetField("ID") switch
        {
            "debian" when number.Length == 0 || version >= s_firstDebian => "libngtcp2-crypto-gnutls8",
            "ubuntu" when version >= s_firstUbuntu => "libngtcp2-crypto-gnutls8",
            "fedora" => "ngtcp2-crypto-gnutls",
            _ => null,
        };
    }

    private string GetField(string name)
    {
        var line = Array.Find(OsRelease.Split('\n'), line => line.StartsWith($"{name}=", StringComparison.Ordinal));
        return line?[(name.Length + 1)..].Trim('"', '\'', ' ') ?? "";
    }
}
