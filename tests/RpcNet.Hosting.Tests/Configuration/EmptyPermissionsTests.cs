using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Configuration;

/// <summary>An entry of a permission that has a name but no value allows nothing, or is refused.</summary>
public sealed class EmptyPermissionsTests
{
    private const string Tags = "RpcNet:AcceptedAgents:AllowedTags";
    private const string Methods = "RpcNet:Authorization:Methods";
    private const int RestartNeeded = 2026;
    private const int AgentsReloaded = 2051;

    private readonly LogCollector _log = new();

    public static TheoryData<string> Spellings => [.. EmptyValues.Spellings];

    public static MatrixTheoryData<string, string> AgentEntries => new(["*", "4*", "42"], EmptyValues.Spellings);

    /// <summary>A new map or list fails here. If it says who may do something, add it to EmptyPermissions.</summary>
    [Fact]
    public void MapsAndLists_AreAllKnown()
    {
        string[] permissions = ["AllowedTags", "Methods"];
        string[] others = ["Clients", "ConcurrencyLimits", "Members", "Names", "Seeds", "Servers", "Tags", "UnreachableClasses"];

        Assert.Equal(permissions.Concat(others).Order(), Find(OptionsModel.Root).Distinct().Order());

        static IEnumerable<string> Find(OptionsModel model) =>
            model.Element is { } element ? Find(element).Append(model.Name) : model.Children.SelectMany(Find);
    }

    [Theory]
    [MemberData(nameof(AgentEntries))]
    public async Task AllowedTags_EmptyEntry_AllowsNoTag(string name, string spelling)
    {
        await using var host = await StartAsync(b => b.Configuration.AddEmpty($"{Tags}:{name}", spelling));

        Assert.False(AllowsGpu(host, "42"));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Entries_AddedWhileRunning_AreNoticed(string spelling)
    {
        IConfigurationBuilder configuration = null!;
        await using var host = await StartAsync(b => configuration = b.Configuration);
        Assert.True(AllowsGpu(host, "acme"));

        configuration.AddEmpty($"{Tags}:*", spelling);
        await Eventually.True(() => _log.Has(AgentsReloaded));
        Assert.False(AllowsGpu(host, "acme"));

        configuration.AddEmpty($"{Methods}:a/*", spelling);
        await Eventually.True(() => _log.Has(RestartNeeded));
    }

    [Theory]
    [InlineData("""{ "acme": "gpu", "office": "gpu" }""")]
    [InlineData("""["acme=gpu", "office=gpu"]""")]
    public async Task AllowedTags_NullInALaterSource_RemovesOnlyThatAgent(string earlier)
    {
        await using var host = await StartAsync(Tags, earlier, """{ "acme": null, "// a note": null }""");

        Assert.False(AllowsGpu(host, "acme"));
        Assert.True(AllowsGpu(host, "office"));
        Assert.DoesNotContain("acme", host.Services.GetRequiredService<AcceptedAgentsSetting>().Current.Keys);
    }

    [Theory]
    [InlineData("null", true)]
    [InlineData("{}", true)]
    [InlineData("[]", true)]
    [InlineData("""["", null]""", true)]
    [InlineData("""{ "*": "gpu", "42": null, "other": null }""", true)]
    [InlineData("""["acme"]""", false)]
    [InlineData("""["acme="]""", false)]
    [InlineData("""{ "acme": "gpu=" }""", false)]
    [InlineData("""{ "acme": "," }""", false)]
    public async Task AllowedTags_OtherForms_KeepTheirMeaning(string json, bool allows)
    {
        await using var host = await StartAsync(Tags, json);

        Assert.Equal(allows, AllowsGpu(host, "acme"));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Methods_EmptyEntry_IsRefused(string spelling)
    {
        var refusal = await Assert.ThrowsAsync<RpcNetStartupException>(
            () => StartAsync(b => b.Configuration.AddEmpty($"{Methods}:a/*", spelling)));

        Assert.Contains($"{Methods}:a/* has no value", refusal.Message);
    }

    [Theory]
    [InlineData("""{ "a/*": "Authenticated" }""", """{ "a/*": null }""")]
    [InlineData("""["a/*=Anonymous"]""", """{ "a/*": null }""")]
    [InlineData("""{ "*": "Anonymous" }""", """{ "a/Run": null }""")]
    [InlineData("{}", """{ "rpcnet.*": null }""")]
    [InlineData("{}", """["a/*="]""")]
    [InlineData("{}", """["a/*"]""")]
    public Task Methods_EntryThatMayHaveLostItsRule_IsRefused(string earlier, string later) =>
        Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(Methods, earlier, later));

    [Theory]
    [InlineData("""{ "a/*": "Anonymous" }""", """{ "a/*": null }""")]
    [InlineData("""{ "gone/*": "Admins" }""", """{ "gone/*": null }""")]
    [InlineData("{}", """{ "rpcnet.Admin/*": null }""")]
    [InlineData("{}", """["", null]""")]
    public async Task Methods_NullThatOpensNothing_Starts(string earlier, string later)
    {
        await using var host = await StartAsync(Methods, earlier, later);

        Assert.Equal(1, await host.Channel.CallAsync<int, int>("a/Run", 1, cancellationToken: TestContext.Current.CancellationToken));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Methods_EmptyEntryForAnAdminMethod_LeavesItToOperators(string spelling)
    {
        await using var host = await StartAsync(builder =>
        {
            builder.Configuration[$"{Methods}:rpcnet.Admin/*"] = "Anonymous";
            builder.Configuration.AddEmpty($"{Methods}:rpcnet.Admin/Drain", spelling);
        });
        var settings = host.Services.GetRequiredService<RpcNetSettings>();
        var rules = new MethodRules(settings, isDevelopment: true, policies: null!, peers: null!, knowsUsers: false);

        var rule = await rules.CreateAsync("rpcnet.Admin/Drain", attributes: null);

        Assert.IsType<ControlRequirement>(Assert.Single(Assert.Single(rule.Policies).Requirements));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData(" ")]
    public async Task Entries_EmptyInCode_AllowNothingOrAreRefused(string? value)
    {
        await using var host = await StartAsync(b => b.Services.AddRpcNet(o => o.AcceptedAgents.AllowedTags["*"] = value!));
        Assert.False(AllowsGpu(host, "acme"));

        await Assert.ThrowsAsync<RpcNetStartupException>(
            () => StartAsync(b => b.Services.AddRpcNet(o => o.Authorization.Methods["a/*"] = value!)));
        Assert.ThrowsAny<ArgumentException>(() => new RpcClientOptions().ForwardMetadata([value!]));

        var client = new RpcClientOptions();
        Assert.True(Record.Exception(() => client.ForwardUser([value!])) is null or ArgumentException);
        Assert.False(client.KeepsClaims);
        Assert.All(client.ForwardedClaims, claim => Assert.Equal(value, claim));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public void SwitchesAndExemptions_Empty_GrantNothing(string spelling)
    {
        string[] keys =
        [
            "Authorization:AllowAnonymous", "Authorization:AllowAgents", "Authorization:UnreachableClasses:0",
            "Certificates:Cluster:AllowAnonymous", "Certificates:Names:partner", "Certificates:Names:other:TrustedCaPath",
            "Transport:AllowTls12",
        ];

        Assert.All(keys, key => Assert.Empty(
            ConfigurationInspector.Inspect(new ConfigurationManager().AddEmpty(key, spelling).Build()).Sound.AsEnumerable()));
    }

    private static bool AllowsGpu(RpcTestHost host, string agent) =>
        host.Services.GetRequiredService<AcceptedAgentsSetting>().Current.RefuseTags(agent, [new("gpu", "a100")]) is null;

    private Task<RpcTestHost> StartAsync(string key, params string[] sources) => StartAsync(builder =>
    {
        foreach (var json in sources)
        {
            builder.Configuration.AddJson(key, json);
        }
    });

    private Task<RpcTestHost> StartAsync(Action<HostApplicationBuilder> configure) => RpcTestHost.StartAsync(builder =>
    {
        builder.Logging.AddProvider(_log);
        builder.Services.AddRpcNet().MapUnary<int, int>("a/Run", static (number, _, _) => new(number)).AcceptAgents();
        configure(builder);
    });
}
