using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>What the hosts need of the machine.</summary>
internal static class Requirements
{
    private static readonly Lazy<Task<string?>> Lack = new(PrepareAsync);

    /// <summary>The folder for the files of all runs: settings, certificates, logs. They stay until the next run begins.</summary>
    public static string Folder { get; } = Path.Combine(Repository.Root, "artifacts", "hosts");

    /// <summary>Skips the test where hosts can't be made, and fails it where they must be: with RPCNET_REQUIRE_HOSTS=1, as .ci/run sets it.</summary>
    public static async Task CheckAsync()
    {
        if (await Lack.Value is { } lack)
        {
            Assert.True(Environment.GetEnvironmentVariable("RPCNET_REQUIRE_HOSTS") != "1", $"{lack} This run must not skip it (RPCNET_REQUIRE_HOSTS=1).");
            Assert.Skip(lack);
        }
    }

    /// <summary>Removes what crashed runs left, and says what is missing.</summary>
    private static async Task<string?> PrepareAsync()
    {
        if (!OperatingSystem.IsLinux())
        {
            return "Hosts are made of Linux network namespaces.";
        }

        if (!Ngtcp2Transport.IsSupported && !SystemNetQuicTransport.IsSupported)
        {
            return "No QUIC engine can be loaded (eng/setup/native.sh installs one).";
        }

        // Where some distributions keep them, outside of the PATH of a shell that "su" opened.
        Environment.SetEnvironmentVariable("PATH", $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin");
        foreach (var program in new[] { "ip", "nft", "dnsmasq", "nsenter" })
        {
            if ((await Shell.TryAsync(program, ["--version"])).ExitCode == 127)
            {
                return $"'{program}' is not installed (eng/setup/hosts.sh installs it).";
            }
        }

        var probe = $"{NetworkNamespace.OwnPrefix}probe";
        var (code, output) = await Shell.TryAsync("ip", ["netns", "add", probe]);
        if (code != 0)
        {
            return $"Network namespaces can't be made; that takes root and CAP_SYS_ADMIN: {output.Trim()}";
        }

        await Shell.RunAsync("ip", ["netns", "delete", probe]);
        await NetworkNamespace.RemoveLeftoversAsync();
        foreach (var folder in Directory.Exists(Folder) ? Directory.GetDirectories(Folder) : [])
        {
            if (!NetworkNamespace.IsRunning(Path.GetFileName(folder).Split('-')[2]))
            {
                Directory.Delete(folder, recursive: true);
            }
        }

        return null;
    }
}
