using System.ComponentModel;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace FetchNgtcp2;

/// <summary>A build other than the pinned one may need a newer glibc or GnuTLS than this machine has.</summary>
internal static class LoaderCheck
{
    /// <summary>Returns the symbol version that this machine lacks, or null if it lacks none or can't tell.</summary>
    public static string? FindMissingVersion(IEnumerable<string> files)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        var start = new ProcessStartInfo("ldd", files)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["LC_ALL"] = "C" },
        };
        try
        {
            using var ldd = Process.Start(start)!;
            var errors = ldd.StandardError.ReadToEndAsync();
            var missing = Regex.Match(ldd.StandardOutput.ReadToEnd() + errors.Result, "version .* not found");
            return missing.Success ? missing.Value : null;
        }
        catch (Win32Exception)
        {
            // The machine has no ldd.
            return null;
        }
    }
}
