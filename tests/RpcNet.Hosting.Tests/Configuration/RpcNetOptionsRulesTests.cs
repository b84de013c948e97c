using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Tests.Configuration;

public sealed class RpcNetOptionsRulesTests
{
    public static TheoryData<string, Action<RpcNetOptions>> WrongOptions => new()
    {
        { "RpcNet:Listen:Address = 'nowhere': must be \"host:port\"", o => o.Listen.Address = "nowhere" },
        { "RpcNet:Transport:Engine = '7': must be Auto, SystemNetQuic, Ngtcp2 or Tcp.", o => o.Transport.Engine = (RpcTransportEngine)7 },
        { "RpcNet:Transport:IdleTimeout = '02:00:00': must be from", o => o.Transport.IdleTimeout = TimeSpan.FromHours(2) },
        { "RpcNet:Transport:StreamReceiveWindow = '1': must be from 16384 to 1073741824.", o => o.Transport.StreamReceiveWindow = 1 },
        { "RpcNet:Transport:IoThreads = '65': must be from 0 to 64.", o => o.Transport.IoThreads = 65 },
        { "RpcNet:Certificates:KeyPath = 'k': needs RpcNet:Certificates:Path", o => o.Certificates.KeyPath = "k" },
        { "RpcNet:Certificates:Subject = 's': contradicts RpcNet:Certificates:Path", o => (o.Certificates.Path, o.Certificates.Subject) = ("a", "s") },
        { "RpcNet:Certificates:Names:a.test: needs Path, Subject, Thumbprint or TrustedCaPath.", o => o.Certificates.Names["a.test"] = new() },
        { "RpcNet:Certificates:Names:a.test:KeyPath = 'k': needs RpcNet:Certificates:Names:a.test:Path", o => o.Certificates.Names["a.test"] = new() { KeyPath = "k" } },
        { "RpcNet:Certificates:Client = 'x': must be a name below RpcNet:Certificates:Names, which has none.", o => o.Certificates.Client = "x" },
        {
            "RpcNet:Certificates:Client = 'x': must be a name below RpcNet:Certificates:Names: partner.",
            o => (o.Certificates.Client, o.Certificates.Names["partner"]) = ("x", new() { Path = "a" })
        },
        {
            "RpcNet:Certificates:Client = 'partner': RpcNet:Certificates:Names:partner has no certificate, only TrustedCaPath.",
            o => (o.Certificates.Client, o.Certificates.Names["partner"]) = ("partner", new() { TrustedCaPath = "a" })
        },
        { "RpcNet:Server:MaxConcurrentCalls = '0': must be from", o => o.Server.MaxConcurrentCalls = 0 },
        { "RpcNet:Server:DrainTimeout = '-00:00:01': must be from", o => o.Server.DrainTimeout = TimeSpan.FromSeconds(-1) },
        { "RpcNet:Server:MaxMessageBytes = '1': must be from", o => o.Server.MaxMessageBytes = 1 },
        { "RpcNet:Server:MaxMetadataBytes = '0': must be from", o => o.Server.MaxMetadataBytes = 0 },
        { "RpcNet:Compression = '9': must be None or Brotli.", o => o.Compression = (RpcCompressionAlgorithm)9 },
        { "RpcNet:Clients:IGreter: this application has no such client; it has IGreeter.", o => o.Clients["IGreter"] = new() },
    };

    public static TheoryData<string, Action<RpcClientOptions>> WrongClients => new()
    {
        { "RpcNet:Clients:c:Target is missing: set it in the configuration, or as AddRpcClient<T>(\"…\"). It must be an address", o => o.Target = null },
        { "RpcNet:Clients:c:Target = 'a': must be an address such as \"orders.example:16000\"", o => o.Target = "a" },
        { "RpcNet:Clients:c:Target = 'a:0': must be an address such as \"orders.example:16000\"", o => o.Target = "a:0" },
        { "RpcNet:Clients:c:Target = 'consul:a': must be an address such as \"orders.example:16000\"", o => o.Target = "consul:a" },
        { "RpcNet:Clients:c:Target = 'cluster:role=worker': needs AddCluster", o => o.Target = "cluster:role=worker" },
        { "RpcNet:Clients:c:Target = 'director:a?role=worker': must name a director as", o => o.Target = "director:a?role=worker" },
        { "RpcNet:Clients:c:Target = 'director:a:1,b?role=worker': must name a director as", o => o.Target = "director:a:1,b?role=worker" },
        { "RpcNet:Clients:c:Target = 'director:a:1?role=': ", o => o.Target = "director:a:1?role=" },
        { "RpcNet:Clients:c:Retries:MaxAttempts = '0': must be from 1 to 100.", o => o.Retries.MaxAttempts = 0 },
        { "RpcNet:Clients:c:Balancing:MaxCallsPerServer = '0': must be from 1 to 1000000.", o => o.Balancing = new() { MaxCallsPerServer = 0 } },
        { "RpcNet:Clients:c:Connections = '65': must be from 1 to 64.", o => o.Connections = 65 },
        { "RpcNet:Clients:c:ConnectTimeout = '00:00:00': must be from", o => o.ConnectTimeout = TimeSpan.Zero },
        { "RpcNet:Clients:c:DefaultTimeout = '00:00:00': must be from", o => o.DefaultTimeout = TimeSpan.Zero },
    };

    [Fact]
    public void Options_Default_HaveNoComplaint() =>
        Assert.Empty(RpcNetOptionsRules.Check(new RpcNetOptions(), new RpcNetRegistration(), "RpcNet"));

    [Theory]
    [MemberData(nameof(WrongOptions), DisableDiscoveryEnumeration = true)]
    public void Options_Wrong_AreNamedWithValueAndRange(string complaint, Action<RpcNetOptions> spoil)
    {
        var options = new RpcNetOptions();
        spoil(options);
        var registration = new RpcNetRegistration();
        registration.Clients.Add(new ClientRegistration("IGreeter", typeof(object)));
        Assert.StartsWith(complaint, Assert.Single(RpcNetOptionsRules.Check(options, registration, "RpcNet")));
    }

    [Theory]
    [MemberData(nameof(WrongClients), DisableDiscoveryEnumeration = true)]
    public void Client_Wrong_IsNamedWithValueAndRange(string complaint, Action<RpcClientOptions> spoil)
    {
        var options = new RpcClientOptions { Target = "a:1" };
        spoil(options);
        Assert.StartsWith(complaint, Assert.Single(RpcNetOptionsRules.Check(options, "c", new RpcNetRegistration(), "RpcNet", schemes: [])));
    }

    [Fact]
    public void Listen_EmptyInAMember_IsAComplaint() => Assert.Contains(
        "RpcNet:Listen:Address = '': must be set",
        Assert.Single(RpcNetOptionsRules.Check(new RpcNetOptions(), new RpcNetRegistration { HasCluster = true }, "RpcNet")));

    [Fact]
    public void Cluster_WrongInASectionOfAnotherName_IsNamedByThatSection()
    {
        var options = new RpcNetOptions { Listen = { Address = "127.0.0.1:1" }, Cluster = { StaticQuorum = 0 } };
        Assert.StartsWith(
            "My:Rpc:Cluster:StaticQuorum = '0': must be from 1 to 1000000",
            Assert.Single(RpcNetOptionsRules.Check(options, new RpcNetRegistration { HasCluster = true }, "My:Rpc")));
    }
}
