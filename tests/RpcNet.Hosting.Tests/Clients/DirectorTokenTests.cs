using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Claims;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using HealthClient = Grpc.Health.V1.Health.HealthClient;

namespace RpcNet.Hosting.Tests.Clients;

/// <summary>A client follows its director with its token or its certificate, whichever the director accepts.</summary>
public sealed class DirectorTokenTests
{
    private const string Target = "director:director:61000?role=worker";

    private static readonly AsyncLocal<string?> CurrentUser = new();

    private readonly LogCollector _log = new();
    private readonly ConcurrentQueue<string> _accepted = new();

    [Theory(Timeout = 60_000)]
    [InlineData("Authenticated", false, "valid", false)]
    [InlineData("Tokens", true, "valid", true)]
    [InlineData("Authenticated", true, "wrong", false)]
    [InlineData("Anonymous", false, "wrong", false)]
    [InlineData("Anonymous", false, "too large", false)]
    [InlineData("Anonymous", false, "throws", false)]
    [InlineData("Anonymous", false, "hangs", false)]
    public async Task Director_IsFollowed(string rule, bool hasCertificate, string token, bool isRefusedFirst)
    {
        await using var cluster = await StartAsync(rule, hasCertificate, services => services.AddRpcClient<IGreeter>(Target)
            .Configure(static o => o.ConnectTimeout = TimeSpan.FromSeconds(1))
            .AddBearerToken((_, _) => CurrentUser.Value is { } user ? new(user) : token switch
            {
                "too large" => new(new string('x', 100_000)),
                "throws" => throw new InvalidOperationException("There's no request."),
                "hangs" => new(new TaskCompletionSource<string>().Task),
                _ => new(token),
            }));

        Assert.Equal(3, await CallAsync(cluster));
        Assert.Equal(token == "valid" ? ["Bearer valid"] : [], _accepted.Distinct());
        Assert.Equal(isRefusedFirst, _log.Has(2103) || _log.Has(2104));
    }

    [Fact(Timeout = 60_000)]
    public async Task Client_WithoutATokenOfItsOwn_IsToldWhy()
    {
        await using var cluster = await StartAsync("Authenticated", hasCertificate: false, static services => services
            .AddRpcClient<IGreeter>(Target)
            .AddBearerToken(static (_, _) => new(CurrentUser.Value ?? throw new InvalidOperationException("There's no request."))));

        var e = await Assert.ThrowsAsync<RpcFaultException>(() => CallAsync(cluster));

        Assert.Contains("can't get a token for the director: There's no request.", e.Message);
        Assert.Empty(_accepted);
    }

    [Fact(Timeout = 60_000)]
    public async Task Watch_WhoseTokenExpires_GoesOnWithANewOne()
    {
        var issued = 0;
        await using var cluster = await StartAsync("Authenticated", hasCertificate: false, services => services
            .AddRpcClient<IGreeter>(Target)
            .AddBearerToken((_, _) => new(CurrentUser.Value ?? $"valid {++issued}")));
        await CallAsync(cluster);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));

        Assert.Equal(["Bearer valid 1", "Bearer valid 2", "Bearer valid 3"], _accepted);
        Assert.DoesNotContain(_log.Entries, static e => e.Id.Name == "DirectorLost");
    }

    [Fact(Timeout = 60_000)]
    public async Task CallCredentials_OfAGrpcClient_ReachTheDirector_ButNotForAnotherClient()
    {
        await using var cluster = await StartAsync("Authenticated", hasCertificate: false, static services =>
        {
            services.AddRpcClient<IGreeter>(Target);
            services.AddRpcGrpcClient<HealthClient>(Target)
                .AddCallCredentials(static (_, headers) => Task.Run(() => headers.Add("authorization", "Bearer valid")));
        });
        var health = cluster["client"].Services.GetRequiredService<HealthClient>();

        var check = cluster.RunAsync(() => Assert.ThrowsAsync<RpcException>(() => health.CheckAsync(new()).ResponseAsync));
        await cluster.AdvanceUntilAsync(check, TimeSpan.FromSeconds(30));

        Assert.Equal(StatusCode.Unimplemented, (await check).StatusCode);
        await Assert.ThrowsAsync<RpcFaultException>(() => CallAsync(cluster));
    }

    private static async Task<int> CallAsync(RpcTestCluster cluster)
    {
        var call = cluster.RunAsync(() =>
        {
            CurrentUser.Value = "valid for the caller";
            return cluster["client"].Services.GetRequiredService<IGreeter>().MeasureAsync("you").AsTask();
        });
        await cluster.AdvanceUntilAsync(call, TimeSpan.FromSeconds(30));
        return await call;
    }

    private async Task<RpcTestCluster> StartAsync(string rule, bool hasCertificate, Action<IServiceCollection> addClient)
    {
        var cluster = new RpcTestCluster();
        cluster.Add("director", builder =>
        {
            builder.Logging.AddProvider(_log);
            builder.Configuration["RpcNet:Authorization:Methods:rpcnet.Director/*"] = rule;
            builder.Configuration["RpcNet:Authorization:CloseOnAuthenticationExpiration"] = "true";
            builder.Services.AddAuthorizationCore(static o => o.AddPolicy("Tokens", static p => p.RequireClaim("token")));
            builder.Services.AddSingleton<IRpcAuthenticator>(new Tokens(_accepted, cluster.Time));
            builder.Services.AddRpcNet().AddCluster().AddDirector();
        });
        cluster.Add("worker", static builder =>
            builder.Services.AddRpcNet().AddService<IGreeter>(new GatedGreeter()).AddCluster(static o => o.Tags["role"] = "worker"));
        cluster.Add(
            "client",
            builder => addClient(builder.Logging.AddProvider(_log).Services),
            new RpcTestNodeOptions
            {
                Settings = { ["RpcNet:Listen:Address"] = "" },
                ConfigureServices = hasCertificate ? null : NoCertificate.Use,
            });
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        return cluster;
    }

    public class NoCertificate : DispatchProxy
    {
        private object _inner = null!;

        public static void Use(IServiceCollection services)
        {
            var original = services.Last(static d => d.ServiceType == typeof(IRpcCertificates));
            services.AddSingleton(provider =>
            {
                var proxy = Create<IRpcCertificates, NoCertificate>();
                ((NoCertificate)proxy)._inner = original.ImplementationInstance ?? original.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, original.ImplementationType!);
                return proxy;
            });
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name.EndsWith("ClientIdentity", StringComparison.Ordinal) ? null : targetMethod.Invoke(_inner, args);
    }

    private sealed class Tokens(ConcurrentQueue<string> accepted, TimeProvider time) : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context)
        {
            var token = context.RequestMetadata["authorization"];
            if (token?.StartsWith("Bearer valid", StringComparison.Ordinal) != true)
            {
                return token is null ? default : new(RpcAuthenticationResult.Fail("The token is for another audience."));
            }

            accepted.Enqueue(token);
            var user = new ClaimsPrincipal(new ClaimsIdentity([new Claim("token", token)], "Bearer"));
            return new(RpcAuthenticationResult.Success(user) with { Expires = time.GetUtcNow().AddSeconds(5) });
        }
    }
}
