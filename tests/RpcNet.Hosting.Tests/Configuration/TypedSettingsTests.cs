using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Configuration;

/// <summary>Settings as people type them, on hosts with real sockets.</summary>
public sealed class TypedSettingsTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();
    private readonly List<IHost> _hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task Values_InUsualSpellings_AreReadAndDoubtIsLogged()
    {
        var host = await StartAsync(
            "Cluster:DeadMemberRetention=24:00:00", "Server:DrainTimeout=500ms\r", "Server:MaxMessageBytes=1.6777216e+07", "Server:MaxMetadataBytes=16KB",
            "Clients:IGreeter:Retries:Budget=0,2", "Clients:IGreeter:DefaultTimeout=00:30", "Cluster:ClusterName=orders\r", "Cluster:Seeds=127.0.0.1:1,[::1]:1");

        var o = host.Services.GetRequiredService<RpcNetSettings>().Options;
        Assert.Equal((TimeSpan.FromHours(24), TimeSpan.FromSeconds(0.5)), (o.Cluster.DeadMemberRetention, o.Server.DrainTimeout));
        Assert.Equal((16 << 20, 16 << 10, 0.2, "orders"), (o.Server.MaxMessageBytes, o.Server.MaxMetadataBytes, o.Clients["IGreeter"].Retries.Budget, o.Cluster.ClusterName));
        Assert.Equal(["127.0.0.1:1", "[::1]:1"], o.Cluster.Seeds);
        Assert.Contains("DefaultTimeout = '00:30'", Assert.Single(_log.Entries, static e => e.Id.Id == 2034).Text);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public async Task MemoryBudget_AboveTheMemoryOfTheProcess_GetsAWarning(int excess, bool warns)
    {
        var stated = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes + excess;

        var host = await StartAsync($"MemoryBudgetBytes={stated}");

        Assert.Equal(stated, host.Services.GetRequiredService<RpcNetSettings>().Memory.Limit);
        Assert.Equal(warns, _log.Entries.Any(static e => e.Id.Id == 2034 && e.Text.Contains("RpcNet:MemoryBudgetBytes")));
    }

    [Theory]
    [InlineData("Seeds:0", "Seeds")]
    [InlineData("Seeds", "Seeds:0")]
    public void List_InBothForms_LaterSourceCounts(string earlier, string later)
    {
        var root = new ConfigurationBuilder().AddInMemoryCollection([new($"Cluster:{earlier}", "old:1")]).AddInMemoryCollection([new($"Cluster:{later}", "a:1;b:1")]).Build();

        Assert.Equal(["a:1", "b:1"], ConfigurationInspector.Inspect(root, origins: new SettingOrigins(root)).Sound.Get<RpcNetOptions>()!.Cluster.Seeds);
    }

    [Theory]
    [InlineData("director", "RpcNet:Listen:Address")]
    [InlineData("worker", "RpcNet:Cluster:Seeds:0")]
    public async Task Alias_Wrong_IsNamedWithTheFix(string role, string key)
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(
            c => c.AddRpcNetEnvironmentAliases(role, getVariable: static name => name == "DIRECTOR_ADDR" ? "tcp://h:1" : null),
            []));

        Assert.Matches($"^{key} = 'tcp://h:1': .* write \"h:1\".* variable DIRECTOR_ADDR sets it.$", Assert.Single(e.Problems));
    }

    [Fact]
    public async Task Variable_Wrong_IsNamedAsItWasSet()
    {
        const string Name = "TYPED_RPCNET__SERVER__DRAINTIMEOUT";
        Environment.SetEnvironmentVariable(Name, "30");
        try
        {
            var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(static c => c.AddEnvironmentVariables("TYPED_"), []));

            Assert.EndsWith($"The environment variable {Name} sets it.", e.Message);
        }
        finally
        {
            Environment.SetEnvironmentVariable(Name, null);
        }
    }

    [Theory]
    [InlineData("localhost:0", "Auto")]
    [InlineData("localhost:0", "Tcp")]
    [InlineData("localhost:0", "SystemNetQuic")]
    [InlineData("*:0", "Auto")]
    public async Task Listen_OnName_TakesCallsAtAllOfItsAddresses(string address, string engine)
    {
        Assert.SkipUnless(System.Net.Sockets.Socket.OSSupportsIPv6, "This machine has no IPv6.");
        Assert.SkipWhen(engine == "SystemNetQuic" && !RpcNet.Transports.SystemNetQuicTransport.IsSupported, "libmsquic is missing.");
        var host = await StartAsync($"Listen:Address={address}", $"Transport:Engine={engine}", "Cluster:AdvertiseAddress=localhost");

        var advertised = host.Services.GetRequiredService<IClusterMembership>().Local.Address;
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port), advertised);
        foreach (var ip in new[] { IPAddress.Loopback, IPAddress.IPv6Loopback })
        {
            await using var channel = host.Services.GetRequiredService<IRpcChannelFactory>().Create($"{new IPEndPoint(ip, advertised.Port)}", static o => o.TargetHost = "localhost");
            Assert.Equal(3, await channel.CreateClient<IGreeter>().MeasureAsync("you", Token));
        }
    }

    [Fact]
    public async Task Advertise_IPv6WithPortButNoBrackets_IsRefused() => Assert.Contains(
        "in brackets", (await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync("Cluster:AdvertiseAddress=fd00::5:0"))).Message);

    [Fact]
    public async Task ClusterName_Different_BothSidesNameBoth()
    {
        var seed = (await StartAsync("Cluster:ClusterName=orders")).Services.GetRequiredService<IClusterMembership>().Local.Address;
        await StartAsync("Cluster:ClusterName=billing", $"Cluster:Seeds={seed}");

        await Eventually.True(() => _log.Entries.Any(e => e.Id.Id == 3011 && e.Text.StartsWith($"{seed} ", StringComparison.Ordinal)), "the joiner is refused");
        Assert.All(_log.Entries.Where(static e => e.Id.Id == 3011), static e => Assert.Matches("'orders'.*'billing'|'billing'.*'orders'", e.Text));
    }

    /// <summary>CI takes a seeded sample of the pairs.</summary>
    [Fact]
    public async Task AnySetting_AnyText_StartsOrNamesTheSetting()
    {
        string[] texts = ["0,2", "1,000", "*.orders.example", "_a", "a b", "\r", "\0", "\"", "-1", "1e99", "NaN", "[]", "::", "https://h:1", "99999999d", "ü", new('x', 5000)];
        var pairs = OptionsModel.Root.Keys("", ("Clients", "IGreeter")).Select(static k => k.Key).Append("Cluster:Seeds").Append("Cluster:Tags:role")
            .Where(static key => key is not "Certificates:DevelopmentDirectory")
            .SelectMany(key => texts.Select(text => $"{key}={text}"))
            .ToArray();
        new Random(1).Shuffle(pairs);
        var crashes = new List<string>();
        foreach (var pair in TestRun.IsNightly ? pairs : pairs[..20])
        {
            var e = await Record.ExceptionAsync(() => StartAsync(pair));
            if (e is not null && !(e is RpcNetStartupException && e.Message.Contains("RpcNet:", StringComparison.Ordinal)))
            {
                crashes.Add($"{pair[..Math.Min(70, pair.Length)]}: {e.GetType().Name} {e.StackTrace?.Split('\n').FirstOrDefault(static l => l.Contains("RpcNet"))}");
            }

            await ((IAsyncDisposable)_hosts[^1]).DisposeAsync();
            _hosts.RemoveAt(_hosts.Count - 1);
        }

        Assert.True(crashes.Count == 0, string.Join('\n', crashes));
    }

    private Task<IHost> StartAsync(params string[] settings) => StartAsync(static _ => { }, settings);

    private async Task<IHost> StartAsync(Action<IConfigurationBuilder> configure, string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Development", ContentRootPath = _folder.Path });
        builder.Logging.AddProvider(_log);
        foreach (var pair in settings.Prepend("Listen:Address=127.0.0.1:0").Prepend("Clients:IGreeter:Target=127.0.0.1:1").Prepend("Certificates:DevelopmentDirectory=dev").Select(static s => s.Split('=', 2)))
        {
            builder.Configuration[$"RpcNet:{pair[0]}"] = pair[1];
        }

        configure(builder.Configuration);
        builder.Services.AddRpcNet().AddService<IGreeter, Measurer>().AddCluster();
        builder.Services.AddRpcClient<IGreeter>();
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync(Token);
        return _hosts[^1];
    }

    private sealed class Measurer : IGreeter
    {
        public ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken) => new(name);

        public ValueTask<int> MeasureAsync(string name, CancellationToken cancellationToken) => new(name.Length);

        public IAsyncEnumerable<int> CountAsync(int to, CancellationToken cancellationToken) => AsyncEnumerable.Empty<int>();
    }
}
