using System.Security.Claims;
using ExistingApp;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting;

namespace RpcNet.Testing.Tests.Hosting;

public sealed class TestNetworkTests : IAsyncDisposable
{
    private const string Advice = "services.AddRpcTestNetwork()";

    private readonly WebApplicationFactory<ExistingApp.Program> _factory = new();

    [Theory]
    [InlineData("")]
    [InlineData("#{CATALOG}#")]
    [InlineData("catalog.example:16000")]
    [InlineData("127.0.0.1:16001")]
    [InlineData("cluster:role=catalog")]
    [InlineData("cluster:role=basket")]
    [InlineData("director:director.example:16000?role=catalog")]
    [InlineData("agents:role=catalog")]
    [InlineData("wss://catalog.example/rpc")]
    public async Task Fixtures_WithOneAddressAndAnyTarget_CallTheirOwnStandIns(string target)
    {
        var tea = Start(StandIn("tea"), ("Clients:ICatalog:Target", target));
        var rice = Start(StandIn("rice"), ("Clients:ICatalog:Target", target));

        Assert.Equal("1 tea", await tea.CreateClient().GetStringAsync("/basket"));
        Assert.Equal("1 rice", await DescribeAsync(rice));
    }

    [Fact]
    public async Task StandIn_AddedLater_ReplacesOnlyItsContract()
    {
        var fixture = Start(StandIn("tea"));

        var other = fixture.WithWebHostBuilder(static web => web.ConfigureServices(StandIn("rice")));
        var empty = fixture.WithWebHostBuilder(static web => web.ConfigureServices(
            static services => services.AddRpcTestNetwork(static rpc => rpc.AddService<IBasket>(new Fake("empty")))));

        Assert.Equal("1 rice", await DescribeAsync(other));
        Assert.Equal("empty", await empty.CreateClient().GetStringAsync("/basket"));
        Assert.Equal("1 tea", await DescribeAsync(empty));
    }

    [Fact]
    public async Task Contracts_WithOneClientName_CallTheirOwnStandIns()
    {
        var app = Start(static services =>
        {
            services.AddRpcClient<IBasket>("shop.example:16000", "shop");
            services.AddRpcClient<ICatalog>("shop.example:16000", "shop");
            services.AddRpcTestNetwork(static rpc => rpc.AddService<IBasket>(new Fake("empty")).AddService<ICatalog>(new Fake("tea")));
            StandIn("rice")(services);
        });

        Assert.Equal("empty", await app.Services.GetRequiredKeyedService<IBasket>("shop").DescribeAsync());
        Assert.Equal("rice", await app.Services.GetRequiredKeyedService<ICatalog>("shop").GetNameAsync());
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Member_ThatNeedsOthersInProduction_IsHealthyAlone()
    {
        var app = Start(
            StandIn("tea") + (static services => services.AddHealthChecks().AddRpcNet()),
            ("Cluster:Quorum", "Static"),
            ("Cluster:StaticQuorum", "2"));
        var checks = app.Services.GetRequiredService<HealthCheckService>();

        await Eventually.True(async () => (await checks.CheckHealthAsync()).Status == HealthStatus.Healthy, static () => "healthy");
    }

    [Fact]
    public async Task Client_WithoutAStandIn_SaysSo()
    {
        var catalog = Start(static services => services.AddRpcTestNetwork()).Services.GetRequiredService<ICatalog>();

        var fault = await Assert.ThrowsAsync<RpcFaultException>(async () => await catalog.GetNameAsync());

        Assert.Equal(RpcStatusCode.Unavailable, fault.Status);
        Assert.Contains("no-stand-in", fault.Message);
    }

    [Fact]
    public async Task Channel_WithoutAContract_ReachesTheHostByItsTags_AndOtherwiseTheStandIns()
    {
        var channels = Start(StandIn("tea")).Services.GetRequiredService<IRpcChannelFactory>();
        await using var own = channels.Create("cluster:role=basket");
        await using var other = channels.Create("cluster:role=catalog");

        Assert.Equal("1 tea", await own.CreateClient<IBasket>().DescribeAsync());
        Assert.Equal("tea", await other.CreateClient<ICatalog>().GetNameAsync());
    }

    [Fact]
    public async Task NamedServer_WithoutAnAddress_IsCalledByTheHostAndTheTest()
    {
        var app = Start(static services => services.AddRpcTestNetwork().AddRpcNet("inner").AddService<ICatalog>(new Fake("tea")));

        Assert.Equal("1 tea", await DescribeAsync(app));
        Assert.Equal("tea", await app.Services.GetRpcTestChannel("inner").CreateClient<ICatalog>().GetNameAsync());
        Assert.Throws<InvalidOperationException>(() => app.Services.GetRpcTestChannel("outer"));
    }

    [Fact]
    public async Task User_NamedByTheTest_ReachesTheHostAndItsStandIn()
    {
        var app = Start(
            static services =>
            {
                StandIn(name: null)(services);
                services.AddRpcNet().AcceptForwardedUsers();
                services.AddRpcClient<ICatalog>().ForwardUser();
            },
            ("Cluster:ClusterName", "shop"));
        var ann = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], "test"));

        Assert.Equal("1 ann", await app.Services.GetRpcTestChannel().CreateClient<IBasket>().WithUser(ann).DescribeAsync());
    }

    [Fact]
    public async Task Host_WithAStoppedClock_KeepsIt_AndDeadlinesPass()
    {
        var clock = new FakeTimeProvider();
        var app = Start(services => services.AddSingleton<TimeProvider>(clock).AddRpcTestNetwork(static rpc => rpc
            .AddService<ICatalog>(new Fake("tea"))));
        await using var nowhere = app.Services.GetRequiredService<IRpcChannelFactory>().Create("cluster:role=basket");
        await app.Services.GetRequiredService<RpcNet.Cluster.IClusterMembership>().SetTagAsync("role", "none");
        await Eventually.True(() => nowhere.Endpoints.IsEmpty);

        var call = nowhere.CreateClient<IBasket>(new() { WaitForReady = true, Timeout = TimeSpan.FromMilliseconds(50) }).DescribeAsync();

        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.Soon(call))).Status);
        Assert.Same(clock, app.Services.GetRequiredService<TimeProvider>());
    }

    [Fact]
    public async Task Client_BeforeItsHostStarts_ReachesTheStandIn()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        StandIn("tea")(builder.Services);
        builder.Services.AddRpcClient<ICatalog>();
        using var host = builder.Build();

        Assert.Equal("tea", await host.Services.GetRequiredService<ICatalog>().GetNameAsync());
    }

    [Fact]
    public async Task Start_WithoutATestNetwork_NamesItInEachError()
    {
        var folder = Directory.CreateTempSubdirectory();
        using var first = Build("Development", "127.0.0.1:0");
        await first.StartAsync();
        var taken = $"{first.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}";

        foreach (var (environment, address) in new[] { ("Development", taken), ("Development", ""), ("Testing", "127.0.0.1:0") })
        {
            using var second = Build(environment, address);
            Assert.Contains(Advice, (await Assert.ThrowsAsync<RpcNetStartupException>(() => second.StartAsync())).Message);
        }

        await first.StopAsync();
        folder.Delete(recursive: true);

        IHost Build(string environment, string address)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment, ContentRootPath = folder.FullName });
            builder.Configuration["RpcNet:Listen:Address"] = address;
            builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = "development";
            builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
            builder.Services.AddRpcNet().AddService<ICatalog>(new Fake("tea"));
            return builder.Build();
        }
    }

    public ValueTask DisposeAsync() => _factory.DisposeAsync();

    private static Action<IServiceCollection> StandIn(string? name) =>
        services => services.AddRpcTestNetwork(rpc => rpc.AddService<ICatalog>(new Fake(name)));

    private static ValueTask<string> DescribeAsync(WebApplicationFactory<ExistingApp.Program> app) =>
        app.Services.GetRpcTestChannel().CreateClient<IBasket>().DescribeAsync();

    private WebApplicationFactory<ExistingApp.Program> Start(
        Action<IServiceCollection> configure, params (string Key, string Value)[] settings) => _factory.WithWebHostBuilder(web =>
    {
        web.UseEnvironment("Testing").ConfigureLogging(static logging => logging.ClearProviders()).ConfigureServices(configure);
        web.UseSetting("RpcNet:Listen:Address", "0.0.0.0:16000").UseSetting("RpcNet:Cluster:Seeds:0", "seed.example:16000");
        Array.ForEach(settings, setting => web.UseSetting($"RpcNet:{setting.Key}", setting.Value));
    });

    /// <summary>Answers with a text, or with the caller's name.</summary>
    private sealed class Fake(string? text) : ICatalog, IBasket
    {
        public ValueTask<string> GetNameAsync(CancellationToken cancellationToken) =>
            new(text ?? new RpcContextAccessor().Context!.User.Identity!.Name!);

        public ValueTask<string> DescribeAsync(CancellationToken cancellationToken) => GetNameAsync(cancellationToken);
    }
}
