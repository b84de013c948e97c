using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Hosting.Transports;
using RpcNet.Testing.InMemory;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Transports;

public sealed class TransportFactoryTests
{
    private static readonly InMemoryNetwork Network = new();

    [Fact]
    public void Auto_BothLoad_TakesNgtcp2() =>
        Assert.Equal("ngtcp2", ((InMemoryTransport)Factory(quic: null, ngtcp2: null).Create(RpcTransportEngine.Auto)).Host);

    [Fact]
    public void Auto_FirstCannotLoad_TakesTheSecond() =>
        Assert.Equal("quic", ((InMemoryTransport)Factory(quic: null, ngtcp2: "no libngtcp2").Create(RpcTransportEngine.Auto)).Host);

    [Fact]
    public void Auto_NoQuicLibrary_TakesTcpAndSaysWhatQuicWouldGain()
    {
        using var log = new LogCollector();

        var transport = Factory("needs libmsquic: apt-get install libmsquic", "needs libngtcp2", loggers: log, hasTcp: true).Create(RpcTransportEngine.Auto);

        Assert.Equal("tcp", ((InMemoryTransport)transport).Host);
        var (level, id, text) = Assert.Single(log.Entries);
        Assert.Equal((LogLevel.Information, 2008), (level, id.Id));
        Assert.Contains("install one of these: Ngtcp2: needs libngtcp2; SystemNetQuic: needs libmsquic: apt-get install libmsquic.", text);
    }

    [Theory]
    [InlineData(null, null, "InMemory+InMemory")]
    [InlineData("absent", null, "InMemory+InMemory")]
    [InlineData("absent", "absent", "InMemory")]
    public void Auto_TcpToo_ServesBoth(string? ngtcp2, string? quic, string expected) =>
        Assert.Equal(expected, Factory(quic, ngtcp2, hasTcp: true).Create(RpcTransportEngine.Auto).Name);

    [Theory]
    [InlineData(RpcTransportEngine.Ngtcp2, "ngtcp2")]
    [InlineData(RpcTransportEngine.Tcp, "tcp")]
    public void Named_IsAlone_AndNothingIsLogged(RpcTransportEngine engine, string expected)
    {
        using var log = new LogCollector();

        var transport = Factory(quic: null, ngtcp2: null, loggers: log, hasTcp: true).Create(engine);

        Assert.Equal(expected, ((InMemoryTransport)transport).Host);
        Assert.Empty(log.Entries);
    }

    [Fact]
    public void Auto_NoneLoads_NamesBothAndWhatToInstall()
    {
        var e = Assert.Throws<RpcNetStartupException>(
            () => Factory("needs libmsquic: apt-get install libmsquic", "needs libngtcp2: apt-get install libngtcp2-crypto-gnutls8").Create(RpcTransportEngine.Auto));
        Assert.StartsWith("RpcNet:Transport:Engine = 'Auto': no engine can be loaded here", e.Message);
        Assert.Contains("apt-get install libmsquic", e.Message);
        Assert.Contains("apt-get install libngtcp2-crypto-gnutls8", e.Message);
    }

    [Fact]
    public void Named_CannotLoad_DoesNotFallBack()
    {
        var e = Assert.Throws<RpcNetStartupException>(() => Factory("needs libmsquic", ngtcp2: null).Create(RpcTransportEngine.SystemNetQuic));
        Assert.Equal("RpcNet:Transport:Engine = 'SystemNetQuic': this engine can't be loaded here. SystemNetQuic: needs libmsquic.", e.Message);
    }

    [Theory]
    [InlineData(null, "SystemNetQuic")]
    [InlineData("absent", "Tcp")]
    public void Auto_SettingsThatTheEngineLacks_GiveOneWarning(string? quic, string engine)
    {
        using var log = new LogCollector();
        string[] settings = ["IoThreads = '4'", "CongestionControl = 'Reno'"];
        var factory = Factory(quic, ngtcp2: "absent", settings, log, hasTcp: true);

        factory.Create(RpcTransportEngine.Auto);
        factory.Create(RpcTransportEngine.Auto);

        var (_, id, text) = Assert.Single(log.Entries, static e => e.Level >= LogLevel.Warning);
        Assert.Equal(2076, id.Id);
        Assert.EndsWith(
            $"{engine}, doesn't have them: RpcNet:Transport:IoThreads = '4', RpcNet:Transport:CongestionControl = 'Reno'", text);
    }

    [Fact]
    public void SystemNetQuicNamed_SettingOfNgtcp2Chosen_SaysSoAtStart()
    {
        Assert.Empty(new RpcNetTransportOptions().ListUnsupported(RpcTransportEngine.SystemNetQuic));
        var chosen = new RpcNetTransportOptions { IoThreads = 4, CongestionControl = Ngtcp2CongestionControl.Reno }
            .ListUnsupported(RpcTransportEngine.SystemNetQuic);

        var factory = Factory(quic: null, ngtcp2: "absent", [.. chosen]);

        var e = Assert.Throws<RpcNetStartupException>(() => factory.Create(RpcTransportEngine.SystemNetQuic));

        Assert.Contains("RpcNet:Transport:IoThreads = '4': the engine in use, SystemNetQuic, doesn't have this setting", e.Message);
        Assert.Contains("RpcNet:Transport:CongestionControl = 'Reno'", e.Message);
        Assert.EndsWith("Remove it, or set RpcNet:Transport:Engine to Auto.", e.Message);
    }

    [Theory]
    [InlineData(Ngtcp2CongestionControl.Bbr, true)]
    [InlineData(Ngtcp2CongestionControl.Cubic, false)]
    public void CongestionControl_ThatMsQuicHas_AppliesToSystemNetQuicButNotToTcp(Ngtcp2CongestionControl control, bool usesBbr)
    {
        var options = new RpcNetTransportOptions { CongestionControl = control };

        Assert.Empty(options.ListUnsupported(RpcTransportEngine.SystemNetQuic));
        Assert.Equal(usesBbr, TransportFactory.CreateSystemNetQuic(options, NullLoggerFactory.Instance).UsesBbr);
        Assert.Single(options.ListUnsupported(RpcTransportEngine.Tcp));
    }

    [Theory]
    [InlineData(true, Ngtcp2RetryPolicy.Always)]
    [InlineData(false, Ngtcp2RetryPolicy.UnderLoad)]
    public void RequireAddressValidation_AppliesToBothQuicEngines_AndTcpAcceptsIt(bool isRequired, Ngtcp2RetryPolicy policy)
    {
        var options = new RpcNetTransportOptions { RequireAddressValidation = isRequired };

        Assert.Equal(policy, TransportFactory.CreateOptions(options, new TransportKeys(default, default)).Retry);
        Assert.Equal(isRequired, TransportFactory.CreateSystemNetQuic(options, NullLoggerFactory.Instance).AlwaysRetries);
        Assert.Empty(options.ListUnsupported(RpcTransportEngine.SystemNetQuic));
        Assert.Empty(options.ListUnsupported(RpcTransportEngine.Tcp));
    }

    [Fact]
    public void Ngtcp2InUse_ItsSettingsChosen_AreTaken() =>
        Assert.Equal("ngtcp2", ((InMemoryTransport)Factory(quic: "absent", ngtcp2: null, ["IoThreads = '4'"]).Create(RpcTransportEngine.Auto)).Host);

    private static TransportFactory Factory(
        string? quic, string? ngtcp2, IReadOnlyList<string>? impossible = null, ILoggerFactory? loggers = null, bool hasTcp = false) => new(
        loggers ?? NullLoggerFactory.Instance,
        TimeProvider.System,
        [
            new TransportCandidate(RpcTransportEngine.Ngtcp2, () => ngtcp2, () => Network.CreateTransport("ngtcp2"), []),
            new TransportCandidate(RpcTransportEngine.SystemNetQuic, () => quic, () => Network.CreateTransport("quic"), impossible ?? []),
            new TransportCandidate(RpcTransportEngine.Tcp, () => hasTcp ? null : "no TLS 1.3", () => Network.CreateTransport("tcp"), impossible ?? []),
        ]);
}
