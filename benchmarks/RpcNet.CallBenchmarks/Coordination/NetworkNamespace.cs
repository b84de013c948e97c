using System.ComponentModel;
using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>Runs this program in a network namespace whose loopback has the MTU of a real network. Needs Linux, unshare and ip.</summary>
internal static class NetworkNamespace
{
    private const string InsideVariable = "RPCNET_BENCHMARK_NAMESPACE";

    /// <summary>Whether this process runs in a namespace that was made for it.</summary>
    public static bool IsInside => Environment.GetEnvironmentVariable(InsideVariable) is not null;

    /// <summary>The MTU of the loopback that this process sees; null if the system doesn't say.</summary>
    public static int? LoopbackMtu => OperatingSystem.IsMacOS() || OperatingSystem.IsLinux()
        ? NetworkInterface.GetAllNetworkInterfaces()
            .FirstOrDefault(static n => n.NetworkInterfaceType == NetworkInterfaceType.Loopback)?.GetIPProperties().GetIPv4Properties().Mtu
        : null;

    /// <summary>Runs <c>compare</c> there, and returns its exit code; null if no namespace can be made.</summary>
    public static async Task<int?> TryCompareAsync(int mtu, IEnumerable<string> options)
    {
        if (!OperatingSystem.IsLinux() || await RunAsync(mtu, ["true"], isQuiet: true) != 0)
        {
            return null;
        }

        return await RunAsync(mtu, [.. ChildProcess.ThisProgram, "compare", .. options, "--mtu", "0"], isQuiet: false);
    }

    /// <summary>Runs this program there, and returns its exit code; null without unshare.</summary>
    public static Task<int?> TryRunAsync(IEnumerable<string> arguments) =>
        RunAsync(new CompareOptions().Mtu, [.. ChildProcess.ThisProgram, .. arguments], isQuiet: false);

    /// <summary>Changes the network of the namespace.</summary>
    /// <exception cref="IOException">The command failed.</exception>
    public static void Ip(string arguments)
    {
        using var process = Process.Start("sh", ["-c", $"PATH=$PATH:/usr/sbin:/sbin ip {arguments}"]);
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new IOException($"'ip {arguments}' failed.");
        }
    }

    /// <summary>Runs several commands of ip in one process.</summary>
    /// <param name="enter">The command that enters another namespace; empty for this one.</param>
    /// <param name="commands">The arguments of each command.</param>
    /// <exception cref="IOException">A command failed.</exception>
    public static void IpBatch(string[] enter, params string[] commands) => Run(enter, "ip -batch -", commands);

    /// <summary>Runs a line of the shell, which also finds the programs for administrators.</summary>
    /// <param name="enter">The command that enters another namespace; empty for this one.</param>
    /// <param name="script">The line.</param>
    /// <param name="input">The lines of its standard input.</param>
    /// <exception cref="IOException">The line failed.</exception>
    public static void Run(string[] enter, string script, params string[] input)
    {
        string[] command = [.. enter, "sh", "-c", $"PATH=$PATH:/usr/sbin:/sbin; {script}"];
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardInput = true })!;
        process.StandardInput.Write(string.Concat(input.Select(static line => $"{line}\n")));
        process.StandardInput.Close();
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new IOException($"'{script}' failed with the input '{string.Join("; ", input)}'.");
        }
    }

    private static async Task<int?> RunAsync(int mtu, string[] command, bool isQuiet)
    {
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        var script = $"PATH=$PATH:/usr/sbin:/sbin ip link set lo mtu {mtu} up && export {InsideVariable}=1 && exec \"$@\"";
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo("unshare", [.. user, "--net", "sh", "-c", script, "sh", .. command]) { RedirectStandardError = isQuiet })!;

            // Ctrl+C reaches the child too, which ends its own children first. They also end when it's killed.
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, static signal => signal.Cancel = true);
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => process.Kill());
            await process.WaitForExitAsync();
            return process.ExitCode;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
