using System.Globalization;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>A network namespace of Linux: interfaces, addresses, routes and firewall of its own.</summary>
/// <remarks>Names begin with "rpcnet-hosts-" and this process's id, so that a later run finds what a crashed one left behind.</remarks>
internal sealed class NetworkNamespace(string name) : IAsyncDisposable
{
    private const string Prefix = "rpcnet-hosts-";
    private const int CloneNewNetwork = 0x40000000;

    /// <summary>The name for "ip netns exec".</summary>
    public string Name => name;

    private string Path => $"/run/netns/{name}";

    /// <summary>What every name of this process begins with.</summary>
    public static string OwnPrefix { get; } = $"{Prefix}{Environment.ProcessId.ToString(CultureInfo.InvariantCulture)}-";

    public static async Task<NetworkNamespace> CreateAsync(string name)
    {
        await Shell.RunAsync("ip", ["netns", "add", name]);
        return new NetworkNamespace(name);
    }

    /// <summary>Removes the namespaces of runs that have ended, with the processes in them.</summary>
    public static async Task RemoveLeftoversAsync()
    {
        foreach (var line in (await Shell.RunAsync("ip", ["netns", "list"])).Split('\n'))
        {
            var name = line.Split(' ')[0];
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && !IsRunning(name[Prefix.Length..].Split('-')[0]))
            {
                await new NetworkNamespace(name).DisposeAsync();
            }
        }
    }

    /// <summary>Whether the process with this id is a run of these tests.</summary>
    public static bool IsRunning(string id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/cmdline").Contains("RpcNet.Deployment.Tests", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Runs "ip" in the namespace with one command a line.</summary>
    public Task ConfigureAsync(string commands) => Shell.RunAsync("ip", ["-n", name, "-batch", "-"], commands);

    /// <summary>The words that start a program in the namespace.</summary>
    public string[] Enter(params string[] command) => [$"--net={Path}", "--", .. command];

    /// <summary>Makes a socket that belongs to the namespace, whichever thread uses it later.</summary>
    public Socket CreateSocket(AddressFamily family)
    {
        Socket? socket = null;
        ExceptionDispatchInfo? failure = null;

        // The namespace is the thread's, and this thread ends with it.
        var thread = new Thread(() =>
        {
            try
            {
                using var file = File.OpenHandle(Path);
                if (SetNamespace(file, CloneNewNetwork) != 0)
                {
                    throw new IOException($"setns {Path}: {Marshal.GetLastPInvokeErrorMessage()}");
                }

                socket = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        });
        thread.Start();
        thread.Join();
        failure?.Throw();
        return socket!;
    }

    public async ValueTask DisposeAsync()
    {
        var (_, processes) = await Shell.TryAsync("ip", ["netns", "pids", name]);
        var ids = processes.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (ids.Length > 0)
        {
            // One that ended meanwhile is no error.
            await Shell.TryAsync("kill", ["-KILL", .. ids]);
        }

        await Shell.RunAsync("ip", ["netns", "delete", name]);
    }

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static extern int SetNamespace(SafeHandle file, int type);
}
