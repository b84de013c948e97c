using System.Reflection;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>The rules of a registered class apply to a served class that may pass calls to it.</summary>
public sealed class RegisteredRulesTests
{
    private const string OnlyAdmins = "Unauthenticated PermissionDenied Ok";
    private const string Everyone = "Ok Ok Ok";
    private const int RulesAdopted = 2110;

    private static readonly Dictionary<string, Action<IServiceCollection>> Registrations = new()
    {
        ["itself"] = static s => s.AddScoped<Vault>(),
        ["attribute on the method"] = static s => s.AddScoped<MethodVault>(),
        ["keyed"] = static s => s.AddKeyedScoped<IVault, Vault>("inner"),
        ["another interface"] = static s => s.AddSingleton<IStore, Vault>(),
        ["instance"] = static s => s.AddSingleton<IStore>(new Vault()),
        ["factory of the class"] = static s => s.AddScoped(static _ => new Vault()),
        ["keyed factory of the class"] = static s => s.AddKeyedScoped<IVault, Vault>("inner", static (_, _) => new()),
        ["open generic"] = static s => s.AddScoped(typeof(IStore<>), typeof(GenericVault<>)),
    };

    /// <summary>Registrations that only the fields of a wrapper can tell from those of a class that isn't used.</summary>
    private static readonly Dictionary<string, Action<IServiceCollection>> VagueRegistrations = new()
    {
        ["keyed factory"] = static s => s.AddKeyedScoped<IVault>("inner", static (_, _) => new Vault()),
        ["factory of another interface"] = static s => s.AddScoped<IStore>(static _ => new Vault()),
        ["replaced"] = static s => s.AddScoped<IVault, Vault>().AddScoped<IVault, Plain>(),
        ["another server"] = static s => AddStaffServer(s).AddService<IVault, Vault>(),
    };

    private static readonly Dictionary<string, Action<IRpcNetBuilder>> Wrappers = new()
    {
        ["container"] = static rpc => rpc.AddService<IVault, Holding<IServiceProvider>>(),
        ["scope factory"] = static rpc => rpc.AddService<IVault, Holding<IServiceScopeFactory>>(),
        ["delegate"] = static rpc => rpc.AddService<IVault>(new Holding<Func<IVault>>(static () => new Plain())),
        ["asynchronous delegate"] = static rpc => rpc.AddService<IVault>(new Holding<Func<Task<IVault>>>(null!)),
        ["from a factory"] = static rpc => Serve(rpc, static p => new Holding<IServiceProvider>(p)),
        ["behind a decorator"] = static rpc => Serve(rpc, static p => new Decorator(new Holding<IServiceProvider>(p))),
        ["decorator with a container"] = static rpc => Serve(rpc, static p => new FallingBack(new Plain(), p)),
        ["weaker rule"] = static rpc => rpc.AddService<IVault, ForUsers>(),
        ["proxy"] = static rpc => Serve(rpc, static _ => DispatchProxy.Create<IVault, Proxy>()),
    };

    private static readonly Dictionary<string, Action<IRpcNetBuilder>> CorrectPrograms = new()
    {
        ["class that isn't registered"] = static rpc => rpc.AddService<IVault, Holding<IServiceProvider>>(),
        ["named servers"] = static rpc => AddStaffServer(rpc.AddService<IVault, Plain>().Services).AddService<IVault, Vault>(),
        ["named servers and a clock"] = static rpc =>
            AddStaffServer(rpc.AddService<IVault>(new Holding<Func<long>>(static () => 0)).Services).AddService<IVault>(new Vault()),
        ["keys"] = static rpc => Serve(AddKeys(rpc), static p => p.GetRequiredKeyedService<IVault>("public")),
        ["keys behind a decorator"] = static rpc =>
            Serve(AddKeys(rpc), static p => new Decorator(p.GetRequiredKeyedService<IVault>("public"))),
        ["keys and a served class"] = static rpc => AddKeys(rpc).AddService<IVault, Plain>(),
        ["factory that chooses"] = static rpc =>
            Serve(rpc, static p => p.GetRequiredService<Plain>()).Services.AddScoped<Plain>().AddScoped<Vault>(),
        ["replaced by a fake"] = static rpc =>
            rpc.AddService<IVault, IVault>().Services.AddScoped<IVault, Vault>().AddScoped<IVault, Plain>(),
        ["subclass that is replaced"] = static rpc =>
            rpc.AddService<IVault, Plain>().Services.AddScoped<Plain, DerivedVault>().AddScoped<Plain>(),
        ["client of the contract"] = static rpc =>
            rpc.AddService<IVault, Holding<IServiceProvider>>().Services.AddRpcClient<IVault>("localhost:7001"),
        ["AllowAnonymous"] = static rpc => rpc.AddService<IVault, Opened>().Services.AddScoped<Vault>(),
    };

    [RpcService("registered.Vault")]
    public interface IVault
    {
        ValueTask<int> OpenAsync();

        ValueTask<int> LookAsync();
    }

    private interface IStore;

    private interface IStore<T>;

    public static TheoryData<string> RegistrationNames => [.. Registrations.Keys];

    public static TheoryData<string> AllRegistrationNames => [.. Registrations.Keys, .. VagueRegistrations.Keys];

    public static TheoryData<string> CorrectProgramNames => [.. CorrectPrograms.Keys];

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(AllRegistrationNames))]
    public async Task Rule_OfARegisteredClass_AppliesToAWrapper(string registration)
    {
        var register = Registrations.GetValueOrDefault(registration) ?? VagueRegistrations[registration];

        // CI takes other wrappers for each registration.
        var offset = Registrations.Keys.Concat(VagueRegistrations.Keys).ToList().IndexOf(registration);
        foreach (var (wrapper, serve) in Wrappers.Where((_, i) => TestRun.IsNightly || (i + offset) % 3 == 0))
        {
            await using var host = await StartAsync(rpc =>
            {
                register(rpc.Services);
                serve(rpc);
            });

            Assert.Equal((wrapper, OnlyAdmins), (wrapper, await CallAsync(host.Connect(name: null))));
        }
    }

    /// <summary>Such a class can get the service from a static member, or from the context of the call.</summary>
    [Theory(Timeout = 60_000)]
    [MemberData(nameof(RegistrationNames))]
    public async Task Rule_OfARegisteredClass_AppliesToAClassWithoutFields(string registration)
    {
        await using var host = await StartAsync(rpc => Registrations[registration](rpc.AddService<IVault, Plain>().Services));

        Assert.Equal(OnlyAdmins, await CallAsync(host.Connect(name: null)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Rule_OfARegisteredClass_AppliesToADecoratorThatHoldsNothing()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IVault>(new Decorator(null)).Services.AddScoped<Vault>());

        Assert.Equal(OnlyAdmins, await CallAsync(host.Connect(name: null)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Rule_OfOneMethod_LeavesTheOthersOpen_AndTheStartSaysHowToStateTheIntent()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IVault, Plain>().Services.AddScoped<MethodVault>());

        Assert.Contains("of MethodVault apply to calls of registered.Vault/Open, because Plain", host.Logged(RulesAdopted));
        Assert.Contains("RpcNet:Authorization:UnreachableClasses", host.Logged(RulesAdopted));
        Assert.DoesNotContain(host.Log.Entries, static e => e.Id.Id == 2107 && e.Text.Contains("of MethodVault"));
        Assert.Equal(1, await host.Connect(name: null).CreateClient<IVault>().LookAsync());
    }

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(CorrectProgramNames))]
    public async Task Class_ThatIsServedOnPurpose_KeepsItsOwnRule(string program)
    {
        await using var host = await StartAsync(CorrectPrograms[program]);

        Assert.Equal(Everyone, await CallAsync(host.Connect(name: null)));
        Assert.False(host.Log.Has(RulesAdopted));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("Vault", "Unauthenticated Ok Ok")]
    [InlineData("RpcNet.Hosting.Tests.Authorization.RegisteredRulesTests+Vault", "Unauthenticated Ok Ok")]
    [InlineData("MethodVault", OnlyAdmins)]
    public async Task Class_ThatIsDeclaredUnreachable_LendsNoRule(string name, string expected)
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<IVault, ForUsers>().Services.AddScoped<Vault>(), name);

        Assert.Equal(expected, await CallAsync(host.Connect(name: null)));
    }

    [Fact(Timeout = 60_000)]
    public async Task Class_ThatIsDeclaredUnreachable_KeepsItsRuleWhereItIsFound()
    {
        await using var host = await StartAsync(static rpc => Serve(rpc, static _ => new Decorator(new Vault())), nameof(Vault));

        Assert.Equal(OnlyAdmins, await CallAsync(host.Connect(name: null)));
    }

    private static IRpcNetBuilder Serve(IRpcNetBuilder rpc, Func<IServiceProvider, IVault> create)
    {
        rpc.Services.AddScoped(create);
        return rpc.AddService<IVault, IVault>();
    }

    private static IRpcNetBuilder AddKeys(IRpcNetBuilder rpc)
    {
        rpc.Services.AddKeyedScoped<IVault, Plain>("public").AddKeyedScoped<IVault, Vault>("staff");
        return rpc;
    }

    private static IRpcNetBuilder AddStaffServer(IServiceCollection services) =>
        services.AddRpcNet("staff", static o => o.Address = "0.0.0.0:7001");

    private static Task<SecuredHost> StartAsync(Action<IRpcNetBuilder> configure, string? unreachable = null) => SecuredHost.StartAsync(
        configure,
        "Development",
        static s => s.AddSingleton<IRpcAuthenticator, NameAuthenticator>(),
        unreachable is null ? [] : [("RpcNet:Authorization:UnreachableClasses:0", unreachable)]);

    private static async Task<string> CallAsync(RpcChannel channel)
    {
        var statuses = new List<RpcStatusCode>();
        foreach (var caller in (string?[])[null, "user", "admin"])
        {
            statuses.Add(await SecuredHost.StatusAsync(channel.CreateClient<IVault>(NameAuthenticator.As(caller)).OpenAsync()));
        }

        return string.Join(' ', statuses);
    }

    public class Proxy : DispatchProxy
    {
        public Func<IVault> Fetch { get; } = static () => new Plain();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Fetch(), args);
    }

    private class Plain : IVault
    {
        public virtual ValueTask<int> OpenAsync() => new(1);

        public ValueTask<int> LookAsync() => new(1);
    }

    [Authorize(Roles = "admin")]
    private sealed class Vault : Plain, IStore;

    [Authorize(Roles = "admin")]
    private sealed class DerivedVault : Plain;

    private sealed class MethodVault : Plain
    {
        [Authorize(Roles = "admin")]
        public override ValueTask<int> OpenAsync() => new(1);
    }

    private sealed class GenericVault<T> : Plain, IStore<T>
    {
        [Authorize(Roles = "admin")]
        public override ValueTask<int> OpenAsync() => new(1);
    }

    private class Holding<T>(T source) : Plain
    {
        public T Source => source;
    }

    [Authorize]
    private sealed class ForUsers(IServiceProvider services) : Holding<IServiceProvider>(services);

    [AllowAnonymous]
    private sealed class Opened(IServiceProvider services) : Holding<IServiceProvider>(services);

    private class Decorator(IVault? inner) : Plain
    {
        public override ValueTask<int> OpenAsync() => inner?.OpenAsync() ?? new(1);
    }

    private sealed class FallingBack(IVault first, IServiceProvider services) : Decorator(first)
    {
        public IServiceProvider Services => services;
    }
}
