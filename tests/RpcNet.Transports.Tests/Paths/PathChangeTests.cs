using RpcNet.Transports.SystemNetQuic;
using static RpcNet.Transports.Tests.Paths.IsolatedPeer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>Whatever a connection has learned about its path can become false. Calls must never hang on it.</summary>
[Tier(Tier.CI)]
public sealed class PathChangeTests
{
    private const int EthernetMtu = 1500;

    // msquic uses segmentation offload only if the loopback carries packets of this size.
    private const int MtuWithOffload = 1504;

    // As on a wire. Otherwise, the firewall sees each batch of the kernel as one large packet.
    private const string OneByOne = "ip link set lo gso_max_segs 1 && ";

    private static readonly string[] s_kinds = ["request", "response", "bulk", "stream", "beside-small"];

    private static readonly Dictionary<string, string> s_changes = new()
    {
        ["mtu-1400"] = "ip link set lo mtu 1400",
        ["mtu-1000"] = "ip link set lo mtu 1000",
        ["drop-large"] = OneByOne + Drop("meta length gt 1300"),
        ["drop-large-to-server"] = OneByOne + Drop("th dport 4433 meta length gt 1300"),
        ["drop-large-to-client"] = OneByOne + Drop("th sport 4433 meta length gt 1300"),
        ["drop-udp-of-1000"] = Drop("meta l4proto udp meta length gt 1000"),
        ["drop-udp"] = Drop("meta l4proto udp"),
        ["drop-large-batches"] = Drop("meta length gt 1300"),
    };

    public static TheoryData<string, string, string> Cases { get; } = [.. CreateCases()];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Calls_AfterAChangeOfThePath_GoOn(string engine, string change, string kind)
    {
        var mtu = engine.StartsWith("SystemNetQuic", StringComparison.Ordinal) ? MtuWithOffload : EthernetMtu;

        var output = await ChangePathAsync(mtu, engine, s_changes[change], kind);

        Assert.Contains("small: answered", output, StringComparison.Ordinal);

        // Only ngtcp2 can stop sending batches.
        var canCarry = change != "drop-large-batches" || KeepsConnection(engine, change);
        var survives = canCarry && (kind != "stream" || KeepsConnection(engine, change));

        // Without UDP, the connection is silent as in an outage, and a stream waits for it.
        var failure = change == "drop-udp" ? "DeadlineExceeded" : "Unavailable";
        Assert.Matches(survives ? "large: answered" : $"large: (answered|{failure})", output);

        // msquic may put its probes into batches too, which is the same silence.
        var mayBeSilent = (engine, kind) is ("SystemNetQuic+Tcp", "stream");
        var nextFailure = mayBeSilent ? "Unavailable|DeadlineExceeded" : "Unavailable";
        Assert.Matches(canCarry ? "again: answered" : $"again: (answered|{nextFailure})", output);
    }

    /// <summary>A user's process hasn't compiled the TCP engine when it first needs it.</summary>
    [Theory]
    [InlineData("Ngtcp2+Tcp")]
    [InlineData("SystemNetQuic+Tcp")]
    public async Task Calls_OfAColdProcessThatLosesUdp_GoOn(string engine)
    {
        var output = await ChangePathAsync(EthernetMtu, engine, s_changes["drop-udp"], "request", start: "cold");

        Assert.Matches("large: answered.*\nsmall: answered.*\nagain: answered", output);
    }

    /// <summary>Both sides send keep-alives during the wait. Large ones would be lost, and small answers with them.</summary>
    [Theory]
    [InlineData("Ngtcp2+Tcp")]
    [InlineData("SystemNetQuic+Tcp")]
    public async Task SmallAnswers_AfterAWaitOnAPathThatDropsLargeOnes_Arrive(string engine)
    {
        var output = await ChangePathAsync(EthernetMtu, engine, OneByOne + Drop("th sport 4433 meta length gt 1250") + " && sleep 2", "request");

        Assert.Matches("large: answered.*\nsmall: answered.*\nagain: answered", output);
    }

    /// <summary>A batch of 53 larger packets would overflow a buffer of msquic before 2.5.</summary>
    [Theory]
    [InlineData(EthernetMtu, true)]
    [InlineData(MtuWithOffload, false)]
    public async Task Packets_OfAnOldMsQuic_AreSmallOnlyWithoutOffload(int mtu, bool areSmall)
    {
        var isOld = SystemNetQuicTransport.IsSupported && MsQuicParameters.GetVersion() is { Major: 2, Minor: 3 or 4 };
        Assert.SkipUnless(isOld, "The test needs msquic 2.3 or 2.4.");

        var output = await ChangePathAsync(mtu, "SystemNetQuic", OneByOne + Drop("meta l4proto udp meta length gt 1264"), "stream");

        Assert.Contains(areSmall ? "large: answered" : "large: Unavailable", output, StringComparison.Ordinal);
    }

    private static Task<string> ChangePathAsync(int mtu, string engine, string command, string kind, string start = "warm") =>
        RunAsync($"ip link set lo mtu {mtu}", "change-path", engine, command, kind, start);

    // A stream isn't sent again, so it fails with its connection.
    private static bool KeepsConnection(string engine, string change) => engine switch
    {
        // The kernel adapts to a device, but not to silent drops.
        "Tcp" => change.StartsWith("mtu", StringComparison.Ordinal),
        "Ngtcp2+Tcp" => change == "mtu-1400" || change.StartsWith("drop-large", StringComparison.Ordinal),
        _ => false,
    };

    // CI has each change once for each engine, with varying kinds of call. A stream shows that a connection ends.
    private static IEnumerable<(string, string, string)> CreateCases()
    {
        var isNightly = TestRun.IsNightly;
        string[] engines = ["Ngtcp2+Tcp", "SystemNetQuic+Tcp", "Tcp"];
        return
            from engine in engines
            from change in s_changes.Keys.Index()
            where engine != "Tcp" || !change.Item.Contains("udp", StringComparison.Ordinal)

            // It takes half a minute, and TCP can't carry the call anyway.
            where isNightly || (engine, change.Item) is not ("Tcp", "drop-large-batches")
            from kind in s_kinds.Index()
            where isNightly || kind.Index == change.Index % s_kinds.Length || (change.Item, kind.Item) is ("mtu-1000", "stream")
            select (engine, change.Item, kind.Item);
    }
}
