using System.Collections.Immutable;
using System.Reflection;
using Castle.DynamicProxy;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>The rules of a class behind a wrapper apply, or the start says that they don't.</summary>
public sealed class HiddenRulesTests
{
    private const string Applies = "PermissionDenied Ok";
    private const string IsReported = "Ok Ok";

    private static readonly Dictionary<string, (Func<IVault> Create, string Expected)> Wrappers = new()
    {
        ["Lazy"] = (static () => Wrap(new Lazy<IVault>(static () => new Vault()), static l => l.Value), Applies),
        ["Lazy of the class"] = (static () => Wrap(new Lazy<Vault>(), static l => l.Value), Applies),
        ["array"] = (static () => Wrap<IVault[]>([new Vault()], static a => a[0]), Applies),
        ["set"] = (static () => Wrap<HashSet<IVault>>([new Vault()], static s => s.Single()), Applies),
        ["immutable array"] = (static () => Wrap<ImmutableArray<IVault>>([new Vault()], static a => a[0]), Applies),
        ["iterator"] = (static () => Wrap(Enumerable.Range(0, 1).Select(static IVault (_) => new Vault()), static e => e.First()), Applies),
        ["dictionary of Lazy"] =
            (static () => Wrap(new Dictionary<int, Lazy<IVault>> { [0] = new(new Vault()) }, static d => d[0].Value), Applies),
        ["delegate that names the class"] = (static () => Wrap<Func<Vault>>(static () => new Vault(), static f => f()), Applies),
        ["delegate"] = (static () => Wrap<Func<IVault>>(static () => new Vault(), static f => f()), IsReported),
        ["list of delegates"] = (static () => Wrap<List<Func<IVault>>>([static () => new Vault()], static l => l[0]()), IsReported),
        ["task"] = (static () => Wrap(Task.FromResult<IVault>(new Vault()), static t => t.Result), IsReported),
        ["holder"] = (static () => Wrap(new Holder(new Vault()), static h => h.Vault), IsReported),
        ["object"] = (static () => Wrap<object>(new Vault(), static o => (IVault)o), IsReported),
        ["new in the method"] = (static () => Wrap(0, static _ => new Vault()), IsReported),
        ["field that a call fills"] = (static () => new Late(), IsReported),
        ["keyed service"] = (static () => Wrap<IServiceProvider>(
            new ServiceCollection().AddKeyedSingleton<IVault, Vault>(1).BuildServiceProvider(),
            static p => p.GetRequiredKeyedService<IVault>(1)), IsReported),
    };

    [RpcService("hidden.Vault")]
    public interface IVault
    {
        ValueTask<int> OpenAsync();

        ValueTask<int> LookAsync();
    }

    [RpcService("hidden.Till")]
    public interface ITill
    {
        ValueTask<int> OpenAsync();
    }

    [RpcService("hidden.Safe")]
    public interface ISafe
    {
        ValueTask<int> OpenAsync();
    }

    [RpcService("hidden.Door")]
    public interface IDoor
    {
        ValueTask<int> OpenAsync();
    }

    [RpcService("hidden.Crate")]
    public interface ICrate
    {
        ValueTask<int> OpenAsync();
    }

    [RpcService("hidden.Chest")]
    public interface IChest
    {
        ValueTask<int> OpenAsync();
    }

    [RpcService("hidden.Box")]
    public interface IBox
    {
        ValueTask<int> OpenAsync();
    }

    public static TheoryData<string> Names => [.. Wrappers.Keys];

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Names))]
    public async Task Rule_BehindAWrapper_AppliesOrIsReported(string wrapper)
    {
        var (create, expected) = Wrappers[wrapper];
        var service = create();
        await using var host = await StartAsync(rpc => rpc.AddService(service));

        var client = host.Connect(name: null).CreateClient<IVault>();
        var user = await SecuredHost.StatusAsync(client.WithCallOptions(NameAuthenticator.As("user")).OpenAsync());
        var admin = await SecuredHost.StatusAsync(client.WithCallOptions(NameAuthenticator.As("admin")).OpenAsync());

        Assert.Equal(expected, $"{user} {admin}");
        Assert.Equal(1, await client.LookAsync());
        var warning = $"of Vault are ignored if {service.GetType().Name} passes it calls of hidden.Vault/Open in a way";
        Assert.True(expected == Applies || host.Log.Entries.Any(e => e.Id.Id == 2107 && e.Text.Contains(warning)));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("no decorator")]
    [InlineData("the same attribute")]
    [InlineData("AllowAnonymous")]
    [InlineData("wrappers that can be read")]
    [InlineData("the same from a factory")]
    [InlineData("another server")]
    public async Task Rule_ThatIsNotIgnored_IsNotReported(string way)
    {
        await using var host = await StartAsync(rpc => _ = way switch
        {
            "no decorator" => rpc.AddService<IVault, Vault>(),
            "the same attribute" => rpc.AddService<IVault>(new Repeating(static () => new Vault())),
            "AllowAnonymous" => rpc.AddService<IVault>(new Opening(static () => new Vault())),
            "wrappers that can be read" => rpc.AddService<ISafe>(new Router(new Safe(), new(), [])),
            "the same from a factory" => rpc.Services.AddScoped<ISafe>(static _ => new Safe()).AddRpcNet().AddService<ISafe, ISafe>(),
            _ => rpc.AddService<IDoor, FrontDoor>().Services
                .AddRpcNet("staff", static o => o.Address = "0.0.0.0:7001").AddService<IDoor, BackDoor>(),
        });

        Assert.False(host.Log.Has(2107));
    }

    [Fact(Timeout = 60_000)]
    public async Task Decorator_ThatHoldsNoService_IsReportedAtItsFirstCall()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IBox>(new Optional(null)));

        Assert.Equal(1, await host.Connect(name: null).CreateClient<IBox>().OpenAsync());
        Assert.Contains("of Box are ignored if Optional passes", host.Logged(2107));
    }

    [Fact(Timeout = 60_000)]
    public async Task Lazy_IsNotCreated_ForAMethodWithoutFurtherRules()
    {
        var lazy = new Lazy<ITill>(static () => throw new InvalidOperationException());
        await using var host = await StartAsync(rpc => rpc.AddService<ITill>(new Drawer(lazy)));

        Assert.Equal(1, await host.Connect(name: null).CreateClient<ITill>().OpenAsync());
        Assert.False(host.Log.Has(2107));
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Warning_ForAFactory_CanBeTurnedOff(bool isOff)
    {
        await using var host = await StartAsync(rpc => rpc.AddService<IVault, IVault>().Services
            .AddScoped<IVault>(static _ => new Late())
            .AddLogging(logging => logging.AddFilter(isOff ? "RpcNet.Authorization.Vault" : "Other", LogLevel.Error)));

        Assert.Equal(!isOff, host.Log.Entries.Any(static e => e.Text.Contains("Logging:LogLevel:RpcNet.Authorization.Vault ")));
    }

    [Fact(Timeout = 60_000)]
    public async Task Proxy_FromAFactory_IsReportedAtStart_IfItsClassCanFetchTheService()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<ICrate, ICrate>().Services.AddScoped(static _ =>
        {
            var proxy = DispatchProxy.Create<ICrate, Fetching>();
            ((Fetching)proxy).Fetch = static () => new Crate();
            return proxy;
        }));

        Assert.Equal(1, await host.Connect(name: null).CreateClient<ICrate>().OpenAsync());
        Assert.Contains("of Crate are ignored if Fetching passes", Assert.Single(host.Log.Entries, static e => e.Id.Id == 2107).Text);
    }

    [Theory(Timeout = 60_000)]
    [InlineData(true, "PermissionDenied", 0)]
    [InlineData(false, "Ok", 1)]
    public async Task Proxy_ThatTheStartCannotKnow_IsCheckedOrReportedAtItsFirstCall(bool hasTarget, string status, int warnings)
    {
        var castle = new ProxyGenerator();
        await using var host = await StartAsync(rpc => rpc.AddService<IChest, IChest>().Services.AddScoped(_ => hasTarget
            ? castle.CreateInterfaceProxyWithTarget<IChest>(new Chest(), new StandardInterceptor())
            : castle.CreateInterfaceProxyWithoutTarget<IChest>(new Creating())));
        var client = host.Connect(name: null).CreateClient<IChest>().WithCallOptions(NameAuthenticator.As("user"));

        Assert.Equal(status, $"{await SecuredHost.StatusAsync(client.OpenAsync())}");
        Assert.Equal(status, $"{await SecuredHost.StatusAsync(client.OpenAsync())}");
        Assert.Equal(warnings, host.Log.Entries.Count(static e => e.Id.Id == 2107 && e.Text.Contains("of Chest")));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("tokens", false, true)]
    [InlineData("tokens", true, false)]
    [InlineData("cookies", false, false)]
    public async Task Scheme_ThatRpcNetIgnores_IsReportedAtStart(string scheme, bool hasAuthenticator, bool isReported)
    {
        await using var host = await SecuredHost.StartAsync(rpc =>
        {
            var services = rpc.AddService<IGreeter, Greeter>().Services;
            _ = hasAuthenticator ? services.AddSingleton<IRpcAuthenticator, NameAuthenticator>() : services;
            var authentication = new AuthenticationBuilder(services);
            _ = scheme == "tokens" ? authentication.AddBearerToken() : authentication.AddCookie();
        });

        Assert.Equal(isReported, host.Log.Entries.Any(static e => e.Id.Id == 2108 && e.Text.Contains("AddJwtBearer()")));
    }

    private static Task<SecuredHost> StartAsync(Action<IRpcNetBuilder> configure) =>
        SecuredHost.StartAsync(configure, "Development", static s => s.AddSingleton<IRpcAuthenticator, NameAuthenticator>());

    private static Front<T> Wrap<T>(T wrapper, Func<T, IVault> unwrap)
    {
        Front<T>.Unwrap = unwrap;
        return new Front<T>(wrapper);
    }

    public class Fetching : DispatchProxy
    {
        public Func<ICrate> Fetch { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Fetch(), args);
    }

    private sealed class Creating : IInterceptor
    {
        public void Intercept(IInvocation invocation) => invocation.ReturnValue = invocation.Method.Invoke(new Chest(), []);
    }

    [Authorize(Roles = "admin")]
    private sealed class Crate : ICrate
    {
        public ValueTask<int> OpenAsync() => new(1);
    }

    [Authorize(Roles = "admin")]
    private sealed class Chest : IChest
    {
        public ValueTask<int> OpenAsync() => new(1);
    }

    private sealed record Holder(IVault Vault);

    private sealed class Vault : IVault
    {
        [Authorize(Roles = "admin")]
        public ValueTask<int> OpenAsync() => new(1);

        public ValueTask<int> LookAsync() => new(1);
    }

    private abstract class Forwarding : IVault
    {
        protected abstract IVault Inner { get; }

        public virtual ValueTask<int> OpenAsync() => Inner.OpenAsync();

        public ValueTask<int> LookAsync() => Inner.LookAsync();
    }

    private sealed class Front<T>(T wrapper) : Forwarding
    {
        public static Func<T, IVault> Unwrap { get; set; } = null!;

        protected override IVault Inner => Unwrap(wrapper);
    }

    private sealed class Late : Forwarding
    {
        protected override IVault Inner => field ??= new Vault();
    }

    [Authorize(Roles = "admin")]
    private sealed class Box : IBox
    {
        public ValueTask<int> OpenAsync() => new(1);
    }

    private sealed class Optional(IBox? given) : IBox
    {
        public ValueTask<int> OpenAsync() => (given ?? new Box()).OpenAsync();
    }

    private sealed class Repeating(Func<IVault> create) : Forwarding
    {
        protected override IVault Inner => create();

        [Authorize(Roles = "admin")]
        public override ValueTask<int> OpenAsync() => base.OpenAsync();
    }

    [AllowAnonymous]
    private sealed class Opening(Func<IVault> create) : Forwarding
    {
        protected override IVault Inner => create();
    }

    [Authorize(Roles = "admin")]
    private sealed class Safe : ISafe
    {
        public ValueTask<int> OpenAsync() => new(1);
    }

    private sealed class Router(ISafe first, Lazy<Safe> second, List<ISafe> others) : ISafe
    {
        public ValueTask<int> OpenAsync() => (others.FirstOrDefault() ?? first ?? second.Value).OpenAsync();
    }

    private class FrontDoor : IDoor
    {
        public ValueTask<int> OpenAsync() => new(1);
    }

    [Authorize(Roles = "admin")]
    private sealed class BackDoor : FrontDoor;

    private sealed class Drawer(Lazy<ITill> spare) : ITill
    {
        public ValueTask<int> OpenAsync() => new(spare.IsValueCreated ? 2 : 1);
    }
}
