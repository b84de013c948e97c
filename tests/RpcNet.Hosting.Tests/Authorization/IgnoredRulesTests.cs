using System.Reflection;
using Castle.DynamicProxy;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>The rules and limits of a class apply, or the host doesn't start.</summary>
public sealed class IgnoredRulesTests
{
    private const string OnlyAdmins = "Unauthenticated PermissionDenied Ok";
    private const string Everyone = "Ok Ok Ok";

    private static readonly Dictionary<string, Action<IRpcNetBuilder>> Wrappers = new()
    {
        ["new in the method"] = static rpc => rpc.AddService<IVault, Creating>(),
        ["field"] = static rpc => rpc.AddService<IVault>(new Holding(new Vault())),
        ["factory"] = static rpc => rpc.AddService<IVault, IVault>().Services.AddScoped<IVault>(static _ => new Vault()),
        ["weaker rule"] = static rpc => rpc.AddService<IVault, ForUsers>(),
        ["AllowAnonymous"] = static rpc => rpc.AddService<IVault, Opening>(),
        ["class of another contract"] = static rpc => rpc.AddService<IVault, Creating>().AddService<ICounter, Vault>(),
        ["subclass that implements it again"] = static rpc => rpc.AddService<IVault, Auditing>(),
        ["new class of another server"] = static rpc => AddStaffServer(rpc.AddService<IVault, Creating>()).AddService<IVault, Vault>(),
        ["class of another server"] = static rpc => AddStaffServer(rpc.AddService<IVault, Fetching>()).AddService<IVault, Vault>(),
    };

    [RpcService("ignored.Vault")]
    public interface IVault
    {
        ValueTask<int> OpenAsync();

        ValueTask<int> LookAsync();
    }

    [RpcService("ignored.Counter")]
    public interface ICounter
    {
        ValueTask<int> LookAsync();
    }

    [RpcService("ignored.Safe")]
    public interface ISafe
    {
        [Authorize(Roles = "admin")]
        [RpcConcurrencyLimit(3)]
        ValueTask<int> OpenAsync();
    }

    [RpcService("ignored.Press")]
    public interface IPress
    {
        Task RunAsync();
    }

    public static TheoryData<string> WrapperNames => [.. Wrappers.Keys];

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(WrapperNames))]
    public async Task Rule_ThatWouldNotApply_StopsTheStart(string wrapper)
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(Wrappers[wrapper], nameof(ForUsers)));

        Assert.Contains("[Authorize] of Vault doesn't apply to ignored.Vault/Open", e.Message);
        Assert.Contains("write AddService<IVault, Vault, ", e.Message);
        Assert.Contains("add \"Vault\" to RpcNet:Authorization:UnreachableClasses", e.Message);
    }

    [Theory(Timeout = 60_000)]
    [InlineData("class", "Ok Ok Ok")]
    [InlineData("factory", "Ok Ok Ok")]
    [InlineData("AllowAnonymous", "Ok Ok Ok")]
    [InlineData("own rule", "Unauthenticated Ok Ok")]
    public async Task Rule_OfTheNamedClass_AppliesWhateverDecoratesIt(string decorator, string otherMethod)
    {
        await using var host = await StartAsync(
            rpc => _ = decorator switch
            {
                "class" => rpc.AddService<IVault, Vault, Creating>().Services,
                "factory" => rpc.AddService<IVault, Vault, IVault>().Services.AddScoped<IVault>(static _ => new Holding(new Creating())),
                "AllowAnonymous" => rpc.AddService<IVault, Vault, Opening>().Services,
                _ => rpc.AddService<IVault, Vault, ForUsers>().Services,
            },
            nameof(ForUsers));

        Assert.Equal(OnlyAdmins, await CallAsync<IVault>(host, static v => v.OpenAsync()));
        Assert.Equal(otherMethod, await CallAsync<IVault>(host, static v => v.LookAsync()));
    }

    [Fact(Timeout = 60_000)]
    public async Task Rule_OfADecorator_AppliesThoughTheNamedClassIsOpen()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IVault, Opening, ForUsers>(), nameof(Vault));

        Assert.Equal("Unauthenticated Ok Ok", await CallAsync<IVault>(host, static v => v.LookAsync()));
    }

    [Fact(Timeout = 60_000)]
    public async Task Attributes_OfTheContract_NeedNoNamedClass()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<ISafe, ISafe>().Services.AddScoped<ISafe>(static _ => new Safe()));

        Assert.Equal((OnlyAdmins, 3), (await CallAsync<ISafe>(host, static s => s.OpenAsync()), SlotsOf(host, "Open")));
    }

    [Fact(Timeout = 60_000)]
    public async Task UnreachableClass_ThatAnotherServerServes_LeavesThisOneOpen()
    {
        await using var host = await StartAsync(
            static rpc => AddStaffServer(rpc.AddService<IVault, Plain>()).AddService<IVault, Vault>(), nameof(Vault), nameof(ForUsers));

        Assert.Equal(Everyone, await CallAsync<IVault>(host, static v => v.OpenAsync()));
    }

    /// <summary>UnreachableClasses holds for all servers, so the user must see each server that may pass calls on.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Rules_ThatWouldNotApplyOnTwoServers_AreReportedTogether()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () => StartAsync(
            static rpc => AddStaffServer(rpc.AddService<IVault, Plain>()).AddService<IVault, Creating>(), nameof(ForUsers)));

        Assert.Contains("write AddService<IVault, Vault, Plain>()", e.Message);
        Assert.Contains("write AddService<IVault, Vault, Creating>()", e.Message);
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Vault")]
    [InlineData("RpcNet.Hosting.Tests.Authorization.IgnoredRulesTests+Vault")]
    public async Task Class_ThatIsDeclaredUnreachable_LetsTheHostStart(string name)
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IVault, Plain>(), name, nameof(ForUsers));

        Assert.Equal(Everyone, await CallAsync<IVault>(host, static v => v.OpenAsync()));
    }

    [Fact(Timeout = 60_000)]
    public async Task Class_ThatTheStartHasMissed_GetsNoCall()
    {
        await using var host = await StartAsync(
            static rpc => rpc.AddService<IVault, IVault>().Services.AddScoped<IVault>(static _ => new Vault()), nameof(Vault), nameof(ForUsers));

        Assert.Equal("Internal Internal Internal", await CallAsync<IVault>(host, static v => v.OpenAsync()));
        Assert.Contains(host.Log.Exceptions, static e => e.Contains("write AddService<IVault, Vault, IVault>()"));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("mock", true)]
    [InlineData("interceptor", false)]
    [InlineData("DispatchProxy", false)]
    public async Task Proxy_InATest_StartsOnlyIfItIsAMock(string kind, bool starts)
    {
        var proxy = kind switch
        {
            "mock" => new ProxyGenerator().CreateInterfaceProxyWithoutTarget<IVault>(),
            "interceptor" => new ProxyGenerator().CreateInterfaceProxyWithTarget<IVault>(new Vault()),
            _ => DispatchProxy.Create<IVault, Places.Proxy>(),
        };

        var e = await Record.ExceptionAsync(async () => await (await StartAsync(rpc => rpc.AddService(proxy))).DisposeAsync());

        Assert.Equal(starts ? null : true, e?.Message.Contains("If that passes calls to Vault, move the attribute to the contract."));
    }

    [Fact(Timeout = 60_000)]
    public async Task StandIn_NeedsNoRulesOfTheRealClass()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddRpcClient<IVault>("vault:1");
        builder.Services.AddRpcTestNetwork(static standIns => standIns.AddService<IVault>(new Plain()));
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        using var scope = host.Services.CreateScope();

        Assert.Equal(1, await scope.ServiceProvider.GetRequiredService<IVault>().OpenAsync());
        await host.StopAsync(TestContext.Current.CancellationToken);
    }

    [Fact(Timeout = 60_000)]
    public async Task Limit_ThatWouldNotApply_StopsTheStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () => StartAsync(static rpc => rpc.AddService<IPress, Operator>()));

        Assert.Contains("[RpcConcurrencyLimit] of Press doesn't apply to ignored.Press/Run", e.Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task Limit_OfTheNamedClass_AppliesBehindADecorator()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IPress, Press, Operator>());

        Assert.Equal(2, SlotsOf(host, "Run"));
    }

    [Fact(Timeout = 60_000)]
    public async Task Limit_ThatASettingReplaces_LetsTheHostStart()
    {
        await using var host = await SecuredHost.StartAsync(
            static rpc => rpc.AddService<IPress, Operator>(), settings: ("RpcNet:Server:ConcurrencyLimits:ignored.Press/*:MaxCalls", "5"));

        Assert.Equal(5, SlotsOf(host, "Run"));
    }

    private static int? SlotsOf(SecuredHost host, string method) =>
        host.Host.Services.GetRequiredService<RpcServer>().Services.Methods.Single(m => m.Descriptor.Name == method && !m.IsBuiltIn).Load.Slots;

    private static IRpcNetBuilder AddStaffServer(IRpcNetBuilder rpc) => rpc.Services.AddRpcNet("staff", static o => o.Address = "0.0.0.0:7001");

    private static Task<SecuredHost> StartAsync(Action<IRpcNetBuilder> configure, params string[] unreachable) => SecuredHost.StartAsync(
        configure,
        "Development",
        static s => s.AddSingleton<IRpcAuthenticator, NameAuthenticator>(),
        [.. unreachable.Select(static (name, i) => ($"RpcNet:Authorization:UnreachableClasses:{i}", name))]);

    private static async Task<string> CallAsync<T>(SecuredHost host, Func<T, ValueTask<int>> call)
        where T : class
    {
        var statuses = new List<RpcStatusCode>();
        foreach (var caller in (string?[])[null, "user", "admin"])
        {
            statuses.Add(await SecuredHost.StatusAsync(call(host.Connect(name: null).CreateClient<T>(NameAuthenticator.As(caller)))));
        }

        return string.Join(' ', statuses);
    }

    private class Plain : IVault
    {
        public virtual ValueTask<int> OpenAsync() => new(1);

        public ValueTask<int> LookAsync() => new(1);
    }

    private class Vault : Plain, ICounter
    {
        [Authorize(Roles = "admin")]
        public override ValueTask<int> OpenAsync() => new(1);
    }

    private sealed class Auditing : Vault, IVault
    {
        ValueTask<int> IVault.OpenAsync() => OpenAsync();
    }

    private class Creating : Plain
    {
        public override ValueTask<int> OpenAsync() => new Vault().OpenAsync();
    }

    [Authorize]
    private sealed class ForUsers : Creating;

    [AllowAnonymous]
    private sealed class Opening : Creating;

    private sealed class Holding(IVault inner) : Plain
    {
        public override ValueTask<int> OpenAsync() => inner.OpenAsync();
    }

    private sealed class Fetching(IServiceProvider services) : Plain
    {
        public override ValueTask<int> OpenAsync() => services.GetRequiredService<Vault>().OpenAsync();
    }

    private sealed class Safe : ISafe
    {
        [Authorize(Roles = "admin")]
        [RpcConcurrencyLimit(3)]
        public ValueTask<int> OpenAsync() => new(1);
    }

    private sealed class Operator : IPress
    {
        public Task RunAsync() => new Press().RunAsync();
    }

    [RpcConcurrencyLimit(2)]
    private sealed class Press : IPress
    {
        public Task RunAsync() => Task.CompletedTask;
    }
}
