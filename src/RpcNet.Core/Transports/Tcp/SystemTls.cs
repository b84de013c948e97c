namespace RpcNet.Transports.Tcp;

/// <summary>What <see cref="System.Net.Security.SslStream"/> can do on an operating system.</summary>
/// <param name="NoTls13Reason">Why it has no TLS 1.3; null if it has.</param>
/// <param name="CanChooseCipherSuites">Whether a program can say which cipher suites it offers. On Windows, only the administrator can.</param>
internal sealed record SystemTls(string? NoTls13Reason, bool CanChooseCipherSuites)
{
    public static SystemTls Linux { get; } = new(NoTls13Reason: null, CanChooseCipherSuites: true);

    public static SystemTls Windows11 { get; } = new(NoTls13Reason: null, CanChooseCipherSuites: false);

    public static SystemTls Windows10 { get; } = new("TLS 1.3 needs Windows 11, Windows Server 2022 or later", CanChooseCipherSuites: false);

    /// <summary>Clients have TLS 1.3 there only behind a switch for the whole process, which isn't a library's to set.</summary>
    public static SystemTls MacOS { get; } = new(".NET has no TLS 1.3 for servers on macOS", CanChooseCipherSuites: true);

    public static SystemTls Current { get; } =
        OperatingSystem.IsWindowsVersionAtLeast(10, 0, 20348) ? Windows11
        : OperatingSystem.IsWindows() ? Windows10
        : OperatingSystem.IsMacOS() ? MacOS
        : Linux;

    public bool HasTls13 => NoTls13Reason is null;
}
