using System.Diagnostics;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>The system's libngtcp2 has defects that the packaged one doesn't have, and the engine must work with it.</summary>
public sealed class OlderLibraryTests
{
    [Fact]
    public async Task Engine_WarnsOnce_IfItsLibraryIsOld()
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        var log = new EngineLog();
        var transport = new Ngtcp2Transport(loggerFactory: log);

        await using var listener = await transport.ListenAsync(Ngtcp2Pair.ListenerOptions());
        await using var connection = await transport.ConnectAsync(Ngtcp2Pair.ConnectOptions(listener.LocalEndPoint));

        var isOld = Version.Parse(Ngtcp2Transport.LibraryVersion!) < new Version(1, 24);
        Assert.Equal(isOld ? 1 : 0, log.Find(3208).Count());
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData("*.Engine_WarnsOnce_* *.HandshakeSizeTests.* *.Streams_ResetBeforeTheirData_* *.Ngtcp2Conformance.AbortRead*")]
    [TierData(Tier.Nightly, "*.Ngtcp2Conformance.* *.LostStream* *.SlowLineTests.*")]
    public async Task Tests_WithTheSystemsLibrary_Pass(string methods)
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, Ngtcp2Transport.UnsupportedReason ?? "");
        var loaded = await Shell.RunAsync(WithSystemLibrary("RpcNet.Transports.Peer", ["library", "load"]));
        Assert.SkipUnless(loaded.Contains("/usr/lib", StringComparison.Ordinal), "The system has no libngtcp2.");
        var filters = methods.Split(' ').SelectMany(static method => new[] { "-method", method });

        var output = await Shell.RunAsync(WithSystemLibrary("RpcNet.Transports.Tests", ["-noColor", .. filters]));

        Assert.Matches("Total: [1-9][0-9]*, Errors: 0, Failed: 0", output);
    }

    // The engine stays with a copy that the process has loaded already.
    private static ProcessStartInfo WithSystemLibrary(string program, string[] arguments) =>
        new("dotnet", [Path.Combine(AppContext.BaseDirectory, $"{program}.dll"), .. arguments])
        {
            Environment = { ["LD_PRELOAD"] = NgApi.Library, ["RPCNET_TESTS"] = "everyday,ci", ["RPCNET_PART"] = null },
        };
}
