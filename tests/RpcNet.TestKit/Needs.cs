namespace RpcNet.TestKit;

/// <summary>Skips a test that needs more than the SDK.</summary>
public static class Needs
{
    /// <summary>Why the scripts in eng can't run here; null if they can.</summary>
    public static string? WhyNoScripts =>
        !OperatingSystem.IsLinux() ? "The test runs a script that needs Linux." : Has("bash") ? null : "The test runs a script that needs bash.";

    /// <summary>Whether TCP needs AllowTls12 here. Only hosts in the environment Development set it by themselves.</summary>
    public static bool Tls12 =>
        OperatingSystem.IsMacOS() || (OperatingSystem.IsWindows() && !OperatingSystem.IsWindowsVersionAtLeast(10, 0, 20348));

    public static void Scripts() => Assert.SkipWhen(WhyNoScripts is not null, WhyNoScripts ?? "");

    public static void Linker() => Assert.SkipUnless(Has("clang") || Has("gcc"), "Native AOT needs clang or gcc.");

    /// <summary>For tests that read released versions from the repository.</summary>
    public static void History() => Assert.SkipUnless(Has("git") || Has("git.exe"), "The test reads a release from the history, which needs git.");

    private static bool Has(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, program)));
}
