using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>Runs a server and its client in a network namespace of their own, where a test can change the path between them.</summary>
internal static class IsolatedPeer
{
    public static string Program { get; } = Path.Combine(AppContext.BaseDirectory, "RpcNet.Transports.Peer.dll");

    /// <summary>Returns the peer's output.</summary>
    /// <param name="setUp">A shell command that runs first.</param>
    /// <param name="mode">What the peer does.</param>
    /// <param name="engine">The engine of both sides.</param>
    /// <param name="arguments">The mode's further arguments.</param>
    public static async Task<string> RunAsync(string setUp, string mode, string engine, params string[] arguments)
    {
        SkipWithout(engine);
        if ((await RunInNamespaceAsync("true", "nft", "list", "ruleset")).ExitCode != 0)
        {
            Assert.NotEqual("1", Environment.GetEnvironmentVariable("RPCNET_REQUIRE_HOSTS"));
            Assert.Skip("The test needs a network namespace, ip and nft.");
        }

        var (code, output, errors) = await RunInNamespaceAsync(setUp, ["dotnet", Program, mode, engine, .. arguments]);

        TestContext.Current.TestOutputHelper!.WriteLine(output + errors);
        Assert.True(code == 0, $"The peer ended with {code}.");
        Assert.Contains("change: 0", output, StringComparison.Ordinal);
        return output;
    }

    public static void SkipWithout(string engine)
    {
        var lack = engine.StartsWith("Ngtcp2", StringComparison.Ordinal) ? Ngtcp2Transport.UnsupportedReason
            : engine.StartsWith("SystemNetQuic", StringComparison.Ordinal) ? SystemNetQuicTransport.UnsupportedReason
            : null;
        Assert.SkipWhen(lack is not null, lack ?? "");
    }

    /// <summary>Returns a shell command that drops the packets that match from then on.</summary>
    public static string Drop(string match, string hook = "input") =>
        $"nft 'add table inet path; add chain inet path {hook} {{ type filter hook {hook} priority 0; }}; "
        + $"add rule inet path {hook} {match} drop'";

    private static Task<ProcessResult> RunInNamespaceAsync(string setUp, params string[] command)
    {
        var script = $"export PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && {setUp} && exec timeout 120 \"$@\"";
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        return Shell.TryAsync("unshare", [.. user, "--net", "sh", "-c", script, "sh", .. command]);
    }
}
