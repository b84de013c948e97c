using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Hosts;

public sealed class ClientTests : IAsyncLifetime
{
    private readonly InMemoryNetwork _network = new();
    private RpcTestHost _server = null!;

    public async ValueTask InitializeAsync() => _server = await RpcTestHost.StartAsync(
        builder =>
        {
            builder.Services.AddScoped<CallScope>();
            builder.Services.AddRpcNet().AddService<IGreeter, Greeter>();
        },
        new RpcTestHostOptions { Network = _network },
        TestContext.Current.CancellationToken);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact(Timeout = 60_000)]
    public async Task Client_WithATarget_CallsIt()
    {
        await using var host = await StartAsync(services => services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString()));
        Assert.Equal("Hello you", await host.Services.GetRequiredService<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken));
        Assert.Null(host.EndPoint);
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_WithATargetInConfiguration_CallsIt()
    {
        await using var host = await StartAsync(
            services => services.AddRpcClient<IGreeter>(), ("RpcNet:Clients:IGreeter:Target", _server.EndPoint!.ToString()));
        Assert.Equal("Hello you", await host.Services.GetRequiredService<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken));
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_WithTheConfigurationOfItsServer_DoesNotListenAtItsAddress()
    {
        var log = new LogCollector();
        await using var host = await StartAsync(
            services => services
                .AddSingleton<ILoggerProvider>(log)
                .AddRpcClient<IGreeter>(_server.EndPoint!.ToString()),
            ("RpcNet:Listen:Address", _server.EndPoint!.ToString()));
        Assert.Equal("Hello you", await host.Services.GetRequiredService<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken));
        Assert.Null(host.EndPoint);
        Assert.Contains($"does not listen at RpcNet:Listen:Address = '{_server.EndPoint}'", log.Entries.Single(static e => e.Id.Id == 2007).Text);
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_OfAHostThatHasNotStarted_ReportsItsCertificatesProblem()
    {
        var address = _server.EndPoint!.ToString();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Configuration["RpcNet:Certificates:TrustedCaPath"] = "missing-ca.pem";
        builder.Services.AddSingleton<ITransport>(_network.CreateTransport("early"));
        builder.Services.AddRpcClient<IGreeter>(address);
        using var host = builder.Build();
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => host.Services.GetRequiredService<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken).AsTask());
        Assert.Contains("missing-ca.pem", e.Message);
    }

    /// <summary>The real transport is created from the settings, and checking these asks service discovery whether it knows the target.</summary>
    [Fact]
    public void Client_OfAServiceWithTheRealTransport_IsCreated()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Services.AddRpcServiceDiscovery().AddRpcClient<IGreeter>("service:orders");
        using var host = builder.Build();
        Assert.NotNull(host.Services.GetRequiredService<IGreeter>());
    }

    [Fact(Timeout = 60_000)]
    public async Task Clients_Named_AreResolvedByTheirKey()
    {
        await using var host = await StartAsync(services =>
        {
            services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString(), name: "good");
            services.AddRpcClient<IGreeter>("10.255.255.1:1", name: "bad").Configure(o => o.ConnectTimeout = TimeSpan.FromMilliseconds(50));
        });
        Assert.Equal("Hello you", await host.Services.GetRequiredKeyedService<IGreeter>("good").GreetAsync("you", TestContext.Current.CancellationToken));
        var e = await Assert.ThrowsAsync<RpcFaultException>(() => host.Services.GetRequiredKeyedService<IGreeter>("bad").GreetAsync("you", TestContext.Current.CancellationToken).AsTask());
        Assert.Equal(RpcStatusCode.Unavailable, e.Status);
        Assert.Contains("10.255.255.1:1", e.Message);
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task Clients_OfOneServer_ShareAConnectionUnlessTheyRetryDifferently(bool differ, int connections)
    {
        await using var host = await StartAsync(services =>
        {
            services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString(), name: "a");
            services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString(), name: "b")
                .Configure(o => o.Retries.MaxAttempts += differ ? 1 : 0);
        });
        await host.Services.GetRequiredKeyedService<IGreeter>("a").GreetAsync("you", TestContext.Current.CancellationToken);
        await host.Services.GetRequiredKeyedService<IGreeter>("b").GreetAsync("you", TestContext.Current.CancellationToken);
        Assert.Equal(connections, _server.Services.GetRequiredService<RpcNet.Server.RpcServer>().Connections);
    }

    [Fact(Timeout = 60_000)]
    public async Task Filters_OfAClient_SeeItsCallsAlone()
    {
        var seen = new List<string>();
        await using var host = await StartAsync(services =>
        {
            services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString(), name: "plain");
            services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString(), name: "filtered").AddFilter(new RpcInlineFilter((context, next) =>
            {
                seen.Add(context.Method.FullName);
                return next(context);
            }));
        });
        await host.Services.GetRequiredKeyedService<IGreeter>("plain").GreetAsync("you", TestContext.Current.CancellationToken);
        Assert.Empty(seen);
        await host.Services.GetRequiredKeyedService<IGreeter>("filtered").GreetAsync("you", TestContext.Current.CancellationToken);
        Assert.Equal(["test.v1.Greeter/Greet"], seen);
    }

    [Fact(Timeout = 60_000)]
    public async Task Factory_Address_GivesAChannel()
    {
        await using var host = await StartAsync(services => services.AddRpcNet());
        var channels = host.Services.GetRequiredService<IRpcChannelFactory>();
        await using var channel = channels.Create(_server.EndPoint!.ToString());
        Assert.Equal("Hello you", await channel.CreateClient<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken));
        Assert.StartsWith("The target 'nowhere' must be an address such as", Assert.Throws<ArgumentException>(() => channels.Create("nowhere")).Message);
        Assert.Contains("Connections", Assert.Throws<ArgumentException>(() => channels.Create("a:1", o => o.Connections = 0)).Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task MessageSize_LimitRaisedAtTheServer_NeedsNothingAtTheClient()
    {
        await using var server = await StartServerAsync(("RpcNet:Server:MaxMessageBytes", "8000000"));
        await using var host = await StartAsync(services => services.AddRpcClient<IGreeter>(server.EndPoint!.ToString()));
        var client = host.Services.GetRequiredService<IGreeter>();
        Assert.Equal(6_000_000, await client.MeasureAsync(new string('x', 6_000_000), TestContext.Current.CancellationToken));

        var e = await Assert.ThrowsAsync<RpcFaultException>(() => client.MeasureAsync(new string('x', 9_000_000), TestContext.Current.CancellationToken).AsTask());
        Assert.Equal(RpcStatusCode.ResourceExhausted, e.Status);
        Assert.Contains("at most 8000000 bytes. Increase the server's limit: RpcNet:Server:MaxMessageBytes", e.Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task MessageSize_ResponseLargerThanTheClientTakes_NamesTheSettingThatHelps()
    {
        var name = new string('x', 3_000);
        await using var small = await StartAsync(
            services => services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString()), ("RpcNet:Clients:IGreeter:MaxResponseBytes", "2000"));
        var e = await Assert.ThrowsAsync<RpcFaultException>(
            () => small.Services.GetRequiredService<IGreeter>().GreetAsync(name, TestContext.Current.CancellationToken).AsTask());
        Assert.Contains("at most 2000 bytes. Increase the client's limit: RpcNet:Clients:<name>:MaxResponseBytes", e.Message);

        await using var large = await StartAsync(
            services => services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString()), ("RpcNet:Clients:IGreeter:MaxResponseBytes", "6000000"));

        // The request just fits into the server's 4 MiB. The greeting is longer.
        var greeting = await large.Services.GetRequiredService<IGreeter>().GreetAsync(new string('x', 4_194_298), TestContext.Current.CancellationToken);
        Assert.Equal(4_194_298 + "Hello ".Length, greeting.Length);
    }

    [Fact(Timeout = 60_000)]
    public async Task ReceiveWindow_OfTheConfiguration_ReachClientConnections()
    {
        var recorder = new ConnectRecorder(_network.CreateTransport("recorded"));
        var options = new RpcTestHostOptions
        {
            Network = _network,
            Settings =
            {
                ["RpcNet:Listen:Address"] = "",
                ["RpcNet:Transport:StreamReceiveWindow"] = "2000000",
            },
            ConfigureServices = services => services.AddSingleton<ITransport>(recorder),
        };
        await using var host = await RpcTestHost.StartAsync(
            builder => builder.Services.AddRpcClient<IGreeter>(_server.EndPoint!.ToString()), options, TestContext.Current.CancellationToken);
        await host.Services.GetRequiredService<IGreeter>().GreetAsync("you", TestContext.Current.CancellationToken);

        var connect = Assert.Single(recorder.Connects);
        Assert.Equal((2_000_000, 32_000_000), (connect.StreamReceiveWindow, connect.ConnectionReceiveWindow));
    }

    private Task<RpcTestHost> StartServerAsync(params (string Key, string Value)[] settings)
    {
        var options = new RpcTestHostOptions { Network = _network };
        foreach (var (key, value) in settings)
        {
            options.Settings[key] = value;
        }

        return RpcTestHost.StartAsync(
            builder =>
            {
                builder.Services.AddScoped<CallScope>();
                builder.Services.AddRpcNet().AddService<IGreeter, Greeter>();
            },
            options,
            TestContext.Current.CancellationToken);
    }

    private Task<RpcTestHost> StartAsync(Action<IServiceCollection> configure, params (string Key, string Value)[] settings)
    {
        var options = new RpcTestHostOptions { Network = _network, Settings = { ["RpcNet:Listen:Address"] = "" } };
        foreach (var (key, value) in settings)
        {
            options.Settings[key] = value;
        }

        return RpcTestHost.StartAsync(builder => configure(builder.Services), options, TestContext.Current.CancellationToken);
    }

    /// <summary>Keeps what connections are made with.</summary>
    private sealed class ConnectRecorder(ITransport inner) : ITransport
    {
        public List<TransportConnectOptions> Connects { get; } = [];

        public string Name => inner.Name;

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
            inner.ListenAsync(options, cancellationToken);

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
        {
            Connects.Add(options);
            return inner.ConnectAsync(options, cancellationToken);
        }
    }
}
