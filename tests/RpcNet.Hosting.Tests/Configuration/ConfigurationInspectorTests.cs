using Microsoft.Extensions.Configuration;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Tests.Configuration;

public sealed class ConfigurationInspectorTests
{
    [Theory]
    [InlineData("RpcNet:Clustre:ClusterName", "x", "RpcNet:Clustre is not a setting of RpcNet. Did you mean RpcNet:Cluster?")]
    [InlineData("RpcNet:Listen:Adress", "x", "RpcNet:Listen:Adress is not a setting of RpcNet. Did you mean RpcNet:Listen:Address?")]
    [InlineData("RpcNet:Cluster:Balancing:Stratgy", "8", "RpcNet:Cluster:Balancing:Stratgy is not a setting of RpcNet. Did you mean RpcNet:Cluster:Balancing:Strategy?")]
    [InlineData("RpcNet:IdleTimeout", "00:00:01", "RpcNet:IdleTimeout is not a setting of RpcNet. Did you mean RpcNet:Transport:IdleTimeout?")]
    [InlineData("RpcNet:Transport:PingInterval", "00:00:01", "RpcNet:Transport:PingInterval is not a setting of RpcNet. Valid here: Engine, AllowTls12, IdleTimeout, PauseTimeout, StreamReceiveWindow, IoThreads, InlineShortCalls, CongestionControl, RequireAddressValidation.")]
    [InlineData("RpcNet:Clients:IGreeter:Taget", "x", "RpcNet:Clients:IGreeter:Taget is not a setting of RpcNet. Did you mean RpcNet:Clients:IGreeter:Target?")]
    [InlineData("RpcNet:Servers:internal:Listen:Port", "x", "RpcNet:Servers:internal:Listen is not a setting of RpcNet. Valid here: Address, Certificate.")]
    [InlineData("RpcNet:Listen:Backlog", "9", "RpcNet:Listen:Backlog is not a setting of RpcNet. Valid here: Address.")]
    [InlineData("RpcNet:Listen:Banana", "x", "RpcNet:Listen:Banana is not a setting of RpcNet. Valid here: Address.")]
    [InlineData("RpcNet:Transport:Engine", "Carrier", "RpcNet:Transport:Engine = 'Carrier': must be Auto, SystemNetQuic, Ngtcp2 or Tcp.")]
    [InlineData("RpcNet:Transport:IdleTimeout", "5", "RpcNet:Transport:IdleTimeout = '5': must be a duration, such as \"500ms\", \"30s\" or \"00:00:02.5\" (hours:minutes:seconds). The number has no unit.")]
    [InlineData("RpcNet:Server:MaxConcurrentCalls", "many", "RpcNet:Server:MaxConcurrentCalls = 'many': must be a whole number.")]
    [InlineData("RpcNet:Server:MaxConcurrentCalls", "99999999999", "RpcNet:Server:MaxConcurrentCalls = '99999999999': must be a whole number of at most 2147483647.")]
    [InlineData("RpcNet:Server:EnableDetailedErrors", "maybe", "RpcNet:Server:EnableDetailedErrors = 'maybe': must be true or false.")]
    [InlineData("RpcNet:Clients:IGreeter:Retries:Budget", "high", "RpcNet:Clients:IGreeter:Retries:Budget = 'high': must be a number, such as 0.25.")]
    [InlineData("RpcNet:Listen:Address:Port", "1", "RpcNet:Listen:Address takes one value, not a section.")]
    [InlineData("RpcNet:Listen", "x", "RpcNet:Listen = 'x': is a section and takes no value of its own.")]
    [InlineData("RpcNet:Cluster:Seeds:first", "x", "RpcNet:Cluster:Seeds:first: RpcNet:Cluster:Seeds is a list; its keys are 0, 1, 2, …")]
    public void Key_Wrong_IsNamedWithTheRemedy(string key, string value, string complaint) =>
        Assert.Equal(complaint, Assert.Single(Inspect((key, value)).Complaints));

    [Fact]
    public void Keys_Right_AreBoundWhateverTheirCase()
    {
        var inspected = Inspect(
            ("rpcnet:listen:address", "127.0.0.1:1"), ("RpcNet:Cluster:Tags:label", "a"), ("RpcNet:Cluster:Seeds:0", "h:1"), ("RpcNet:Transport:Engine", "ngtcp2"));
        Assert.Empty(inspected.Complaints);
        var options = inspected.Sound.Get<RpcNetOptions>()!;
        Assert.Equal("127.0.0.1:1", options.Listen.Address);
        Assert.Equal("a", options.Cluster.Tags["label"]);
        Assert.Equal(["h:1"], options.Cluster.Seeds);
        Assert.Equal(RpcTransportEngine.Ngtcp2, options.Transport.Engine);
    }

    [Fact]
    public void Keys_SeveralWrong_AreAllNamedAndTheRestIsBound()
    {
        var inspected = Inspect(("RpcNet:Lisen:Address", "x"), ("RpcNet:Transport:Engine", "x"), ("RpcNet:Listen:Address", "127.0.0.1:1"));
        Assert.Equal(2, inspected.Complaints.Count);
        Assert.Equal("127.0.0.1:1", inspected.Sound["Listen:Address"]);
        Assert.Null(inspected.Sound["Transport:Engine"]);
    }

    [Fact]
    public void Section_OfAnotherName_IsNamedAsItIs()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new("My:Rpc:Listn:Address", "x")]).Build();
        Assert.StartsWith("My:Rpc:Listn is not", Assert.Single(ConfigurationInspector.Inspect(configuration.GetSection("My:Rpc")).Complaints));
    }

    private static ConfigurationInspector Inspect(params (string Key, string Value)[] settings) =>
        ConfigurationInspector.Inspect(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(static s => KeyValuePair.Create(s.Key, (string?)s.Value)))
            .Build()
            .GetSection("RpcNet"));
}
