using System.Reflection;
using Autofac;
using Autofac.Extensions.DependencyInjection;
using Castle.DynamicProxy;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using static RpcNet.Hosting.Tests.Authorization.Places;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Every way of registering a service, against every place for an attribute and every kind of call.</summary>
public sealed class RegistrationMatrixTests
{
    private const string OnlyAdmins = "Unauthenticated PermissionDenied Ok";
    private const string Everyone = "Ok Ok Ok";

    private static readonly string?[] Callers = [null, "user", "admin"];
    private static readonly ProxyGenerator Castle = new();

    private static readonly Type[] Guarded =
    [
        typeof(OnClass), typeof(OnBaseClass), typeof(OnOwnInterface), typeof(WithRequirement), typeof(OnOverride), typeof(OnOverridden),
        typeof(OnExplicit), typeof(OnNew), typeof(OnDefault),
    ];

    private static readonly Dictionary<string, Action<IRpcNetBuilder, Type, ServiceLifetime>> Ways = new()
    {
        ["type"] = static (rpc, type, lifetime) =>
        {
            rpc.Services.Add(new(type, type, lifetime));
            new Func<IRpcNetBuilder, IRpcNetBuilder>(RpcNetBuilderExtensions.AddService<IWork, Plain>).Method
                .GetGenericMethodDefinition().MakeGenericMethod(typeof(IWork), type).Invoke(null, [rpc]);
        },
        ["instance"] = static (rpc, type, _) => rpc.AddService(Create(type)),
        ["interface"] = static (rpc, type, lifetime) => Serve<IWork>(rpc, new(typeof(IWork), type, lifetime)),
        ["interface, registered later"] = static (rpc, type, lifetime) => rpc.AddService<IWork, IWork>().Services.Add(new(typeof(IWork), type, lifetime)),
        ["interface with an instance"] = static (rpc, type, _) => Serve<IWork>(rpc, new(typeof(IWork), Create(type))),
        ["subclass"] = static (rpc, type, lifetime) => Serve<Plain>(rpc, new(typeof(Plain), type, lifetime)),
        ["subclass from a factory"] = static (rpc, type, lifetime) => Decorate<Plain>(rpc, type, new(typeof(Plain), _ => Create(type), lifetime)),
        ["factory"] = static (rpc, type, lifetime) => Decorate<IWork>(rpc, type, new(typeof(IWork), _ => Create(type), lifetime)),
        ["decorator"] = static (rpc, type, lifetime) => Decorate<Decorator>(rpc, type, new(typeof(IKinds), type, lifetime)),
        ["open decorator"] = static (rpc, type, lifetime) => Decorate<OpenDecorator>(rpc, type, new(typeof(IKinds), type, lifetime)),
        ["decorators from a factory"] = static (rpc, type, lifetime) =>
            Decorate<IWork>(rpc, type, new(typeof(IWork), _ => new OpenDecorator(new Decorator(Create(type))), lifetime)),
        ["Castle's interface proxy"] = static (rpc, type, _) =>
            Decorate<IWork>(rpc, type, new(typeof(IWork), Castle.CreateInterfaceProxyWithTarget(Create(type)))),
        ["Castle's class proxy"] = static (rpc, type, lifetime) =>
            Decorate<IWork>(rpc, type, new(typeof(IWork), _ => Castle.CreateClassProxy(type, [typeof(IWork)], new StandardInterceptor()), lifetime)),
        ["proxy"] = static (rpc, type, _) =>
        {
            var proxy = DispatchProxy.Create<IWork, Proxy>();
            ((Proxy)proxy).Target = Create(type);
            Decorate<IWork>(rpc, type, new(typeof(IWork), proxy));
        },
    };

    public static TheoryData<string> WayNames => [.. Ways.Keys];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 300_000)]
    [MemberData(nameof(WayNames))]
    public async Task Attribute_OfTheClass_Applies(string way)
    {
        var cases =
            from type in Guarded.Append(typeof(Plain))
            where type != typeof(OnDefault) || !way.StartsWith("subclass", StringComparison.Ordinal)
            from lifetime in Enum.GetValues<ServiceLifetime>()
            from hasFilter in (bool[])[false, true]
            select (type, lifetime, hasFilter);

        // CI takes other cases for each way.
        var step = TestRun.IsNightly ? 1 : 29;
        var offset = 5 * Ways.Keys.ToList().IndexOf(way);
        foreach (var (type, lifetime, hasFilter) in cases.Where((_, i) => (i + offset) % step == 0))
        {
            await using var host = await StartAsync(rpc => Ways[way](hasFilter ? rpc.AddFilter(static (call, next) => next(call)) : rpc, type, lifetime));
            Assert.Equal((type, lifetime, hasFilter, type == typeof(Plain) ? Everyone : OnlyAdmins), (type, lifetime, hasFilter, await CallAsync<IWork>(host.Connect(name: null))));
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Attribute_OfAnInterface_Applies()
    {
        await using var host = await StartAsync(static rpc =>
        {
            rpc.Services.AddScoped<IOnBase>(static _ => new OfContracts()).AddScoped<IOnMethods, OfContracts>();
            rpc.AddService<IOnContract, OfContracts>().AddService<IOnBase, IOnBase>().AddService<IOnMarker>(new OfContracts()).AddService<IOnMethods, IOnMethods>();
            rpc.AddService<IWork, OfContracts>();
        });
        var channel = host.Connect(name: null);
        string[] found = [await CallAsync<IOnContract>(channel), await CallAsync<IOnBase>(channel), await CallAsync<IOnMarker>(channel), await CallAsync<IOnMethods>(channel)];
        Assert.All(found, static f => Assert.Equal(OnlyAdmins, f));

        // The other contracts of its class have their own rules.
        Assert.Equal(Everyone, await CallAsync<IWork>(channel));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("interface")]
    [InlineData("subclass")]
    [InlineData("factory")]
    [InlineData("decorator")]
    public async Task AllowAnonymous_OnTheClass_AdmitsStrangers(string way)
    {
        await using var host = await StartAsync(rpc => Ways[way](rpc, typeof(Opened), ServiceLifetime.Scoped), "Production");
        Assert.Equal(Everyone, await CallAsync<IWork>(host.Connect(name: null)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Decorator_OfAnotherContainer_HasTheRulesOfTheRegisteredClass()
    {
        await using var host = await RpcTestHost.StartAsync(
            static builder =>
            {
                builder.ConfigureContainer(
                    new AutofacServiceProviderFactory(), static c => c.RegisterDecorator<IWork>(static (_, _, inner) => new Decorator(inner)));
                builder.Services.Configure<RpcNetOptions>(SetApartTheClasses);
                builder.Services.AddSingleton<IRpcAuthenticator, NameAuthenticator>().AddScoped<IWork, OnClass>().AddRpcNet().AddService<IWork, IWork>();
            },
            cancellationToken: Token);
        Assert.Equal(OnlyAdmins, await CallAsync<IWork>(host.Channel));
    }

    [Fact(Timeout = 60_000)]
    public async Task ClassProxy_ThatImplementsTheContractAgain_HasTheAttributesOfItsClass()
    {
        await using var host = await StartAsync(static rpc => Ways["Castle's class proxy"](rpc, typeof(OnExplicit), ServiceLifetime.Scoped));
        Assert.Equal(OnlyAdmins, await CallAsync<IWork>(host.Connect(name: null)));
    }

    [Theory(Timeout = 60_000)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Filter_ThatAnswersForTheService_DoesNotSkipItsAttributes(bool afterFailure)
    {
        await using var host = await StartAsync(rpc => Ways["factory"](rpc.AddFilter(AnswerAsync), typeof(OnOverride), ServiceLifetime.Scoped));
        Assert.Equal(OnlyAdmins, await CallAsync<IWork>(host.Connect(name: null)));

        async ValueTask AnswerAsync(RpcCallContext call, RpcFilterDelegate next)
        {
            if (!afterFailure || await Record.ExceptionAsync(async () => await next(call)) is not null)
            {
                call.Response = call.Method.Kind is RpcMethodKind.Unary or RpcMethodKind.ClientStreaming ? 1 : One;
            }
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task NamedServer_WithAClassThatTheTestHostReplaces_HasItsRule()
    {
        await using var host = await RpcTestHost.StartAsync(
            static builder =>
            {
                builder.Services.AddSingleton<IRpcAuthenticator, NameAuthenticator>().AddRpcNet(SetApartTheClasses).AddService<IWork>(new Plain());
                builder.Services.AddRpcNet("second", static o => o.Address = "0.0.0.0:7001").AddService<IWork, Plain>();
            },
            new RpcTestHostOptions { ConfigureServices = static s => s.AddScoped<Plain, OnOverride>() },
            Token);
        await using var second = host.Services.GetRequiredService<IRpcChannelFactory>().Create($"{host.EndPoint!.Address}:7001");
        Assert.Equal(Everyone, await CallAsync<IWork>(host.Channel));
        Assert.Equal(OnlyAdmins, await CallAsync<IWork>(second));
    }

    [Fact(Timeout = 60_000)]
    public async Task Attribute_OfADelegate_Applies()
    {
        Func<int, CancellationToken, ValueTask<int>> guarded = [Authorize(Roles = "admin")] static (_, _) => new(1);
        await using var host = await StartAsync(rpc => rpc
            .MapUnary("t/Lambda", guarded)
            .MapUnary<int, int>("t/Context", [NeedsRole("admin")] static (_, _, _) => new(1))
            .MapUnary<int, int>("t/Wrapped", guarded.Invoke)
            .MapUnary("t/Combined", guarded + ([AllowAnonymous] static (_, _) => new(1)))
            .MapUnary<int, int>("t/Class", Handlers.HandleAsync)
            .Map("t/Raw", [Authorize(Roles = "admin")] static (bytes, _) => new(bytes))
            .Map("t/RawContext", [Authorize(Roles = "admin")] static (bytes, _, _) => new(bytes)));
        foreach (var name in (string[])["Lambda", "Context", "Wrapped", "Combined", "Class", "Raw", "RawContext"])
        {
            Assert.Equal((name, OnlyAdmins), (name, await CallAsync(host.Connect(name: null), [Describe(name)])));
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Method_BoundButNotListed_HasItsAttributesOrIsRefused()
    {
        RpcContracts.Register(new HandWrittenContract());
        await using var host = await StartAsync(static rpc => rpc.AddService<IHandWritten, HandWritten>());
        Assert.Equal(OnlyAdmins, await CallAsync(host.Connect(name: null), [Describe("Unlisted"), Describe("Default"), Describe("Unlisted", "other")]));
        Assert.Equal("PermissionDenied PermissionDenied PermissionDenied", await CallAsync(host.Connect(name: null), [Describe("Alias"), Describe("Alias", "rpcnet.Own")]));
        Assert.Contains(host.Log.Entries, static e => e.Text.Contains("has no method for t/Alias", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Interface_ThatTheContainerLacks_IsReportedAtStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () => StartAsync(static rpc => rpc.AddService<IWork, IWork>()));
        Assert.Contains("IWork isn't registered", e.Message);
    }

    private static IWork Create(Type type) => (IWork)Activator.CreateInstance(type)!;

    private static RpcUnaryMethod<int, int> Describe(string name, string service = "t") => new(service, name, RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>());

    private static void Serve<T>(IRpcNetBuilder rpc, ServiceDescriptor descriptor)
        where T : class, IWork
    {
        rpc.Services.Add(descriptor);
        rpc.AddService<IWork, T>();
    }

    private static void Decorate<T>(IRpcNetBuilder rpc, Type named, ServiceDescriptor descriptor)
        where T : class, IWork
    {
        rpc.Services.Add(descriptor);
        new Func<IRpcNetBuilder, IRpcNetBuilder>(RpcNetBuilderExtensions.AddService<IWork, Plain, Plain>).Method
            .GetGenericMethodDefinition().MakeGenericMethod(typeof(IWork), named, typeof(T)).Invoke(null, [rpc]);
    }

    private static Task<SecuredHost> StartAsync(Action<IRpcNetBuilder> configure, string environment = "Development") => SecuredHost.StartAsync(
        configure, environment, static s => s.AddSingleton<IRpcAuthenticator, NameAuthenticator>().Configure<RpcNetOptions>(SetApartTheClasses));

    private static Task<string> CallAsync<T>(RpcChannel channel)
        where T : class => CallAsync(channel, RpcContracts.Get<T>().Methods);

    /// <summary>Returns what each of the callers gets; several statuses if the methods disagree.</summary>
    private static async Task<string> CallAsync(RpcChannel channel, IEnumerable<RpcMethod> methods) => string.Join(' ', await Task.WhenAll(
        Callers.Select(NameAuthenticator.As).Select(async caller => string.Join('/', (await Task.WhenAll(methods.Select(method => SecuredHost.StatusAsync(method switch
        {
            RpcUnaryMethod<int, int> m => channel.InvokeUnaryAsync(m, 1, caller, Token),
            RpcUnaryMethod<RpcEmpty, int> m => channel.InvokeUnaryAsync(m, default, caller, Token),
            RpcStreamingMethod<RpcEmpty, int, int> { Kind: RpcMethodKind.ClientStreaming } m => channel.InvokeClientStreamingAsync(m, default, One, caller, Token),
            RpcStreamingMethod<RpcEmpty, int, int> m => channel.InvokeStreaming(m, default, One, caller, Token).FirstAsync(Token),
            _ => channel.InvokeStreaming((RpcStreamingMethod<RpcEmpty, RpcEmpty, int>)method, default, null, caller, Token).FirstAsync(Token),
        })))).Distinct()))));

    private interface IHandWritten
    {
        ValueTask<int> UnlistedAsync();

        [Authorize(Roles = "admin")]
        ValueTask<int> DefaultAsync() => new(1);
    }

    [Authorize(Roles = "admin")]
    private static class Handlers
    {
        public static ValueTask<int> HandleAsync(int value, CancellationToken _) => new(value);
    }

    private sealed class HandWritten : IHandWritten
    {
        [Authorize(Roles = "admin")]
        public ValueTask<int> UnlistedAsync() => new(1);
    }

    private sealed class HandWrittenContract : RpcContract<IHandWritten>
    {
        public override string ServiceName => "t";

        public override IReadOnlyList<RpcMethod> Methods => [];

        public override IHandWritten CreateClient(RpcInvoker invoker, RpcCallOptions? options = null) => throw new NotSupportedException();

        public override void Bind(IRpcMethodBinder<IHandWritten> binder)
        {
            binder.Unary(Describe("Default"), static (service, _, _) => service.DefaultAsync());
            foreach (var method in new[] { Describe("Unlisted"), Describe("Unlisted", "other"), Describe("Alias"), Describe("Alias", "rpcnet.Own") })
            {
                binder.Unary(method, static (service, _, _) => service.UnlistedAsync());
            }
        }
    }
}
