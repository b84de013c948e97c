using System.Diagnostics;
using System.Security.Claims;
using System.Text.Json.Nodes;
using Castle.DynamicProxy;
using Layers.App;
using Layers.Contracts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting;

namespace RpcNet.Testing.Tests.Hosting;

/// <summary>A fake can stand in for a class of the application that has [Authorize]. What may pass calls to that class can't.</summary>
public sealed class FakeTests
{
    private const string Problem = "[Authorize] of GuardedDoor doesn't apply";

    private static readonly Dictionary<string, Action<IRpcNetBuilder>> Fakes = new()
    {
        ["class"] = static rpc => rpc.AddService<IDoor, FakeDoor>(),
        ["object"] = static rpc => rpc.AddService<IDoor>(new FakeDoor()),
        ["class with dependencies"] = static rpc => rpc.AddService<IDoor, LoggingDoor>(),
        ["factory"] = static rpc => AddFactory(rpc, static () => new FakeDoor()),
        ["factory of a named class"] = static rpc => rpc.AddService<IDoor, FakeDoor>().Services.AddScoped(static _ => new FakeDoor()),
    };

    private static readonly Dictionary<string, Func<IDoor>> Decorators = new()
    {
        ["application's"] = static () => new OuterDoor(),
        ["library's"] = static () => new SharedDecorator { Inner = OuterDoor.CreateInner() },
        ["test's"] = static () => new Spy(OuterDoor.CreateInner()),
        ["interceptor"] = static () => new ProxyGenerator().CreateInterfaceProxyWithTarget(OuterDoor.CreateInner()),
    };

    public static TheoryData<string> FakeNames => [.. Fakes.Keys];

    public static TheoryData<string> DecoratorNames => [.. Decorators.Keys];

    [Theory]
    [MemberData(nameof(FakeNames))]
    public async Task Fake_ForAClassWithRules_Answers(string fake)
    {
        await using var host = await StartAsync(Fakes[fake]);

        Assert.Equal("fake", await host.CreateClient<IDoor>().OpenAsync());
    }

    [Fact]
    public async Task Mock_FromTheTestsFactory_Answers()
    {
        var mock = new ProxyGenerator().CreateInterfaceProxyWithoutTarget<IDoor>(new Answering());
        await using var host = await StartAsync(rpc => AddFactory(rpc, () => mock));

        Assert.Equal("fake", await host.CreateClient<IDoor>().OpenAsync());
    }

    [Theory]
    [MemberData(nameof(DecoratorNames))]
    public async Task Decorator_OfAClassWithRules_StopsTheStart(string decorator)
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => StartAsync(rpc => rpc.AddService(Decorators[decorator]())));

        Assert.Contains(Problem, e.Message);
    }

    [Theory]
    [InlineData("class")]
    [InlineData("factory")]
    public async Task Fake_BesideASubclassOfTheRealClass_Answers(string kind)
    {
        await using var host = await StartAsync(rpc => _ = kind switch
        {
            "class" => rpc.AddService<ILock, FakeLock>().Services,
            _ => rpc.AddService<ILock, ILock>().Services.AddScoped<ILock>(static _ => new FakeLock()),
        });

        Assert.Equal("fake", await host.CreateClient<ILock>().TurnAsync());
    }

    [Fact]
    public async Task Subclass_OfTheRealClass_KeepsItsRules()
    {
        await using var host = await StartAsync(static rpc => rpc.AddService<ILock, TestableLock<int>>());

        var e = await Assert.ThrowsAsync<RpcFaultException>(host.CreateClient<ILock>().WithUser(new(new ClaimsIdentity("test"))).TurnAsync);

        Assert.Equal(RpcStatusCode.PermissionDenied, e.Status);
    }

    [Fact]
    public async Task Fake_OfAPlainLibrary_AnswersOnceTheRealClassIsUnreachable()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () => StartAsync(static rpc => rpc.AddService<IDoor, SharedFake>()));
        await using var host = await StartAsync(static rpc => rpc.AddService<IDoor, SharedFake>().Services
            .Configure<RpcNetOptions>(static o => o.Authorization.UnreachableClasses.Add("GuardedDoor")));

        Assert.Contains("add \"GuardedDoor\" to RpcNet:Authorization:UnreachableClasses", e.Message);
        Assert.Equal("fake", await host.CreateClient<IDoor>().OpenAsync());
    }

    [Fact]
    public async Task Factory_OfTheApplication_StopsTheStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(
            static () => StartAsync(static rpc => OuterDoor.Register(rpc.AddService<IDoor, IDoor>().Services)));

        Assert.Contains(Problem, e.Message);
    }

    [Theory]
    [MemberData(nameof(DecoratorNames))]
    public Task Decorator_FromTheTestsFactory_GetsNoCall(string decorator) => AssertRefusedAsync(rpc => AddFactory(rpc, Decorators[decorator]));

    [Fact]
    public Task NamedDecorator_FromTheTestsFactory_GetsNoCall() =>
        AssertRefusedAsync(static rpc => rpc.AddService<IDoor, OuterDoor>().Services.AddScoped(static _ => new OuterDoor()));

    /// <summary>PublishAot sets this switch even where the JIT compiler runs the program.</summary>
    [Fact]
    [Tier(Tier.CI)]
    public async Task Fakes_WithoutDynamicCode_AreToldFromDecorators()
    {
        var program = typeof(FakeTests).Assembly.Location;
        var settings = JsonNode.Parse(await File.ReadAllTextAsync(Path.ChangeExtension(program, "runtimeconfig.json")))!;
        settings["runtimeOptions"]!["configProperties"]!["System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported"] = false;
        var changed = Path.ChangeExtension(program, "static.json");
        await File.WriteAllTextAsync(changed, settings.ToJsonString());
        var start = new ProcessStartInfo("dotnet",
        [
            "exec", "--runtimeconfig", changed, program, "-noColor",
            "-method", $"*{nameof(Fake_ForAClassWithRules_Answers)}", "-method", $"*{nameof(Factory_OfTheApplication_StopsTheStart)}",
        ]);
        start.Environment["RPCNET_TESTS"] = "all";
        start.Environment["RPCNET_PART"] = null;

        Assert.Contains($"Total: {Fakes.Count + 1}, Errors: 0, Failed: 0, Skipped: 0", await Shell.RunAsync(start, TimeSpan.FromMinutes(2)));
    }

    private static Task<RpcTestHost> StartAsync(Action<IRpcNetBuilder> configure) => RpcTestHost.StartAsync(builder =>
        configure(builder.Services.Configure<RpcNetOptions>(static o => o.Server.EnableDetailedErrors = true).AddRpcNet()));

    private static void AddFactory(IRpcNetBuilder rpc, Func<IDoor> create) => rpc.AddService<IDoor, IDoor>().Services.AddScoped(_ => create());

    private static async Task AssertRefusedAsync(Action<IRpcNetBuilder> configure)
    {
        await using var host = await StartAsync(configure);

        var e = await Assert.ThrowsAsync<RpcFaultException>(host.CreateClient<IDoor>().OpenAsync);

        Assert.Contains(Problem, e.ToString());
    }

    private sealed class FakeDoor : IDoor
    {
        public Task<string> OpenAsync() => Task.FromResult("fake");
    }

    private sealed class LoggingDoor(IServiceProvider services, ILogger<IDoor> logger) : IDoor
    {
        public Task<string> OpenAsync()
        {
            logger.LogDebug("Opened with {Services}", services);
            return Task.FromResult("fake");
        }
    }

    private sealed class Spy(IDoor inner) : IDoor
    {
        public Task<string> OpenAsync() => inner.OpenAsync();
    }

    private sealed class FakeLock : ILock
    {
        public Task<string> TurnAsync() => Task.FromResult("fake");
    }

    private abstract class LockBase<T> : GuardedLock;

    private sealed class TestableLock<T> : LockBase<T>;

    private sealed class Answering : IInterceptor
    {
        public void Intercept(IInvocation invocation) => invocation.ReturnValue = Task.FromResult("fake");
    }
}
