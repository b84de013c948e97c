using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Adding a rule never widens access unless it says Anonymous.</summary>
public sealed class AddedRuleTests
{
    private const string Methods = "RpcNet:Authorization:Methods:";

    private static readonly string?[] Values = [null, "Anonymous", "Authenticated", "Admins", "Anything", "Keys"];
    private static readonly string?[] Callers = [null, "user", "user:Key", "admin", "admin:Key"];

    private static readonly Func<string, CancellationToken, ValueTask<string>>[] Handlers =
    [
        static (text, _) => new(text),
        [AllowAnonymous] static (text, _) => new(text),
        [Authorize] static (text, _) => new(text),
        [Authorize("Anything")] static (text, _) => new(text),
        [Authorize(AuthenticationSchemes = "Name")] static (text, _) => new(text),
        [Places.NeedsRole("user")] static (text, _) => new(text),
    ];

    public static TheoryData<string, string?, string?> Hosts => TestRun.IsNightly
        ? new(
            from environment in (string[])["Development", "Production"]
            from fallback in (string?[])[null, "Admins", "Anything", "Keys"]
            from standard in (string?[])[null, "Admins", "Anything"]
            select (environment, fallback, standard))
        : new() { { "Production", null, "Admins" }, { "Development", "Admins", null } };

    /// <summary>Each combination of attribute and rules is a service. Its number has a digit for each of its keys.</summary>
    [Theory(Timeout = 300_000)]
    [MemberData(nameof(Hosts))]
    public async Task Rule_Added_AdmitsNobodyNew(string environment, string? fallback, string? standard)
    {
        string[] keys = TestRun.IsNightly ? ["/M", "/*", "*"] : ["/M", "/*"];
        var services = Enumerable.Range(0, Handlers.Length * Weight(keys.Length)).ToList();
        var rules = services.SelectMany(_ => keys.Index(), (s, key) => (Service: s, key.Index, Key: $"s{s:0000}{key.Item}", Digit: s / Weight(key.Index) % Values.Length))
            .Where(static r => r.Digit > 0).ToList();
        var inSettings = rules.ToLookup(static r => (r.Service + r.Index) % 7 == 0, static r => (r.Key, Value: Values[r.Digit]!));
        await using var host = await SecuredHost.StartAsync(
            rpc =>
            {
                services.ForEach(s => rpc.MapUnary($"s{s:0000}/M", Handlers[s / Weight(keys.Length)]));
                rpc.Services.Configure<RpcNetOptions>(o => inSettings[false].ToList().ForEach(r => o.Authorization.Methods[r.Key] = r.Value));
            },
            environment,
            s => AddPolicies(s, fallback, standard),
            [.. inSettings[true].Select(static r => (Methods + r.Key, r.Value))]);
        var channel = host.Connect(name: null);
        var admitted = await Task.WhenAll(services.Select(s => FindAdmittedAsync(channel, $"s{s:0000}", "M")));

        foreach (var rule in rules.Where(static r => Values[r.Digit] != "Anonymous"))
        {
            var (before, after) = (admitted[rule.Service - (rule.Digit * Weight(rule.Index))], admitted[rule.Service]);
            var isCancelled = rules.Exists(r => r.Service == rule.Service && r.Index < rule.Index && Values[r.Digit] == "Anonymous");
            var expected = before.Where(c => isCancelled || Meets(c, Values[rule.Digit]));
            Assert.True(expected.SequenceEqual(after), $"{rule.Key} = {Values[rule.Digit]}: [{string.Join(',', before)}] became [{string.Join(',', after)}]");
        }

        Assert.Contains("admin:Key", admitted[0]);
        Assert.Equal(Callers, admitted[Array.IndexOf(Values, "Anonymous")]);

        static int Weight(int index) => (int)Math.Pow(Values.Length, index);
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Admins", "Authenticated", "admin admin:Key")]
    [InlineData("Anything", "Anything", "user user:Key admin admin:Key")]
    public async Task Rules_ForABuiltInService_ApplyTogether(string broad, string narrow, string expected)
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.MapUnary("s/M", Handlers[0]), "Production", static s => AddPolicies(s), (Methods + "rpcnet.*", broad), (Methods + "rpcnet.Describe/*", narrow));
        Assert.Equal(expected, string.Join(' ', await FindAdmittedAsync(host.Connect(name: null), "rpcnet.Describe", "Methods")));
    }

    [Fact(Timeout = 60_000)]
    public async Task FallbackPolicy_OutlastsReloadsRequirementsAndNamesLikeThoseOfRpcNet()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.MapUnary("s/M", Handlers[0]).MapUnary("RpcNet.Shop/M", Handlers[0]).MapUnary("s/Requirement", Handlers[^1]),
            "Production",
            static s => AddPolicies(s, fallback: "Admins"),
            (Methods + "*", "Keys"));
        var configuration = (IConfigurationRoot)host.Host.Services.GetRequiredService<IConfiguration>();
        configuration[Methods + "s/*"] = "Authenticated";
        configuration.Reload();
        await Eventually.True(() => host.Log.Entries.Any(static e => e.Id.Name == "RestartNeeded"), "the reload");

        var channel = host.Connect(name: null);
        Assert.Equal(["admin:Key"], await FindAdmittedAsync(channel, "s", "M"));
        Assert.Equal(["admin:Key"], await FindAdmittedAsync(channel, "RpcNet.Shop", "M"));
        Assert.Empty(await FindAdmittedAsync(channel, "s", "Requirement"));
    }

    private static bool Meets(string? caller, string? rule) => rule switch
    {
        "Authenticated" => caller is not null,
        "Admins" => caller is "admin" or "admin:Key",
        "Keys" => caller is "user:Key" or "admin:Key",
        _ => true,
    };

    private static void AddPolicies(IServiceCollection services, string? fallback = null, string? standard = null) =>
        services.AddSingleton<IRpcAuthenticator, NameAuthenticator>().AddAuthorizationCore(o =>
        {
            o.AddPolicy("Admins", static p => p.RequireRole("admin"));
            o.AddPolicy("Anything", static p => p.RequireAssertion(static _ => true));
            o.AddPolicy("Keys", static p => p.AddAuthenticationSchemes("Key").RequireAuthenticatedUser());
            o.FallbackPolicy = o.GetPolicy(fallback ?? "");
            o.DefaultPolicy = o.GetPolicy(standard ?? "") ?? o.DefaultPolicy;
        });

    private static async Task<List<string?>> FindAdmittedAsync(RpcChannel channel, string service, string name)
    {
        var method = new RpcUnaryMethod<string, ReadOnlyMemory<byte>>(service, name, RpcMarshaller.Value<string>(), RpcMarshaller.Raw);
        var admitted = new List<string?>();
        foreach (var caller in Callers)
        {
            var status = await SecuredHost.StatusAsync(channel.InvokeUnaryAsync(method, "", NameAuthenticator.As(caller), TestContext.Current.CancellationToken));
            if (status is not (RpcStatusCode.Unauthenticated or RpcStatusCode.PermissionDenied))
            {
                admitted.Add(caller);
            }
        }

        return admitted;
    }
}
