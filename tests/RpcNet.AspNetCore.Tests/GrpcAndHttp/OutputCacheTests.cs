using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>A cache in front of a door stores only the answers that a stranger would get too.</summary>
public sealed class OutputCacheTests
{
    private const int Limit = 90_000;
    private const string Key = "api-key";

    /// <summary>Plain gRPC needs trailers, which the cache doesn't store.</summary>
    private static readonly Door[] Outside = [Door.HttpLocal, Door.HttpForwarded, Door.GrpcWeb];

    [RpcService("doors.v1.Notices")]
    public interface INotices
    {
        [AllowAnonymous]
        Task<string> ReadAsync();

        Task ClearAsync();
    }

    [Theory(Timeout = Limit)]
    [InlineData("class")]
    [InlineData("setting")]
    [TierData(Tier.Nightly, "base class")]
    [TierData(Tier.Nightly, "registered subclass")]
    [TierData(Tier.Nightly, "factory")]
    [TierData(Tier.Nightly, "fallback policy")]
    public async Task Answer_ForAnApiKey_ReachesNoStranger(string guard)
    {
        await using var site = await CachingSite.StartAsync(AuthorizationTests.Guards[guard]);

        await site.AssertPrivateAsync(new() { [Key] = "admin" });
    }

    [Fact(Timeout = Limit)]
    public async Task Answer_ThatAFilterAllows_ReachesNoStranger()
    {
        await using var site = await CachingSite.StartAsync(static rpc => new Deployment().Serve(rpc.AddFilter(static (call, next) =>
            call.Method.FullName.StartsWith("doors", StringComparison.Ordinal) && call.RequestMetadata["x-password"] is null
                ? throw new RpcFaultException(RpcStatusCode.Unauthenticated, "No password.")
                : next(call))));

        await site.AssertPrivateAsync(new() { ["x-password"] = "secret" });
    }

    [Fact(Timeout = Limit)]
    public async Task Answer_ThatAWrappersServiceGuards_ReachesNoStranger()
    {
        await using var site = await CachingSite.StartAsync(static rpc =>
            rpc.AddService<IContract, AuthorizationTests.AdminContract, Contract>().AddGrpcService<AuthorizationTests.OnClass>());

        await site.AssertPrivateAsync(new() { [Key] = "admin" });
    }

    /// <summary>Only the service can know of such a rule, like one about the caller's address.</summary>
    [Fact(Timeout = Limit)]
    public async Task Answer_ThatARuleAllowsByAnOrdinaryHeader_ReachesNoStranger()
    {
        var policy = new AuthorizationPolicyBuilder()
            .RequireAssertion(static c => ((RpcCallContext)c.Resource!).RequestMetadata["x-real-ip"] == "10.0.0.1").Build();
        await using var site = await CachingSite.StartAsync(
            rpc => rpc.AddService<IContract, Contract>().AddGrpcService<GrpcProbe>().Services
                .Configure<AuthorizationOptions>(o => o.FallbackPolicy = policy),
            new Policy { Insists = false });

        await site.AssertPrivateAsync(new() { ["x-real-ip"] = "10.0.0.1" });
    }

    /// <summary>The web application's own rule runs after the cache here, and the worker doesn't learn of the user.</summary>
    [Fact(Timeout = Limit)]
    public async Task Answer_ForAUserOfTheWebApplication_IsNotStored()
    {
        await using var site = await CachingSite.StartAsync(new Deployment().Serve);

        await site.AssertStoredAsync(false, new() { ["cookie"] = "user=ann" });
    }

    [Fact(Timeout = Limit)]
    public async Task Answer_OfAnOpenMethod_IsStored_UnlessAHeaderMayIdentifyTheCaller()
    {
        await using var site = await CachingSite.StartAsync(new Deployment().Serve);
        string[] harmless = ["accept-language", "sec-fetch-site", "x-request-id", "cookie", "Tenant"];

        await site.AssertStoredAsync(true, harmless.ToDictionary(static name => name, static _ => "none"));
        await site.AssertStoredAsync(false, new() { ["x-forwarded-user"] = "ann" });
    }

    [Theory(Timeout = Limit)]
    [InlineData("x-client-version", null, true)]
    [InlineData(Key, null, false)]
    [InlineData(Key, "Authenticated", false)]
    public async Task Answer_OfAnAnonymousMethod_IsStored_UnlessTheServiceKnowsTheCaller(string header, string? rule, bool isStored)
    {
        await using var site = await CachingSite.StartAsync(rpc => rpc.AddService<IContract, Contract>().Services
            .Configure<RpcNetOptions>(o => o.Authorization.Methods["doors.v1.Notices/*"] = rule ?? "Anonymous"));
        foreach (var door in Outside.Where(static d => d.IsHttp()))
        {
            Assert.Equal(HttpStatusCode.OK, await site.SendAsync(door, HttpMethod.Post, "Read", header));
            Assert.Equal((door, isStored), (door, await site.TakeStoredAsync()));
        }
    }

    [Fact(Timeout = Limit)]
    public async Task Answer_WithoutContent_IsNotStoredForAnApiKey()
    {
        await using var site = await CachingSite.StartAsync(new Deployment().Serve);
        foreach (var door in Outside.Where(static d => d.IsHttp()))
        {
            Assert.Equal(HttpStatusCode.NoContent, await site.SendAsync(door, HttpMethod.Post, "Clear", Key));
            Assert.Equal((door, false), (door, await site.TakeStoredAsync()));
        }
    }

    /// <summary>The response caching middleware and ordinary proxies store only answers to GET and HEAD.</summary>
    [Fact(Timeout = Limit)]
    public async Task Get_GetsNoAnswer()
    {
        await using var site = await CachingSite.StartAsync(new Deployment().Serve);

        Assert.Equal(HttpStatusCode.MethodNotAllowed, await site.SendAsync(Door.HttpLocal, HttpMethod.Get, "Read", Key));
        Assert.Equal(HttpStatusCode.NotFound, await site.SendAsync(Door.HttpForwarded, HttpMethod.Get, "Read", Key));
    }

    private sealed class Notices : INotices
    {
        public Task<string> ReadAsync() => Task.FromResult("notice");

        public Task ClearAsync() => Task.CompletedTask;
    }

    private sealed class KeyAuthenticator : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) => context.RequestMetadata[Key] is { } role
            ? new(RpcAuthenticationResult.Success(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, role)], "Key"))))
            : default;
    }

    /// <summary>Stores POST responses, for each value of the header "tenant".</summary>
    private sealed class Policy : IOutputCachePolicy
    {
        /// <summary>Whether it allows storage again after the endpoint has run.</summary>
        public bool Insists { get; init; } = true;

        public ValueTask CacheRequestAsync(OutputCacheContext context, CancellationToken cancellation)
        {
            context.EnableOutputCaching = context.AllowCacheLookup = context.AllowCacheStorage = context.AllowLocking = true;
            context.CacheVaryByRules.HeaderNames = "tenant";
            return default;
        }

        public ValueTask ServeFromCacheAsync(OutputCacheContext context, CancellationToken cancellation) => default;

        public ValueTask ServeResponseAsync(OutputCacheContext context, CancellationToken cancellation)
        {
            context.AllowCacheStorage |= Insists;
            return default;
        }
    }

    /// <summary>A deployment whose web applications share a cache that the test can see.</summary>
    private sealed class CachingSite : IOutputCacheStore, IAsyncDisposable
    {
        private readonly ConcurrentDictionary<string, byte[]> _entries = new();
        private Deployment _deployment = null!;
        private int _running;

        public static async Task<CachingSite> StartAsync(Action<IRpcNetBuilder> serve, Policy? policy = null)
        {
            var site = new CachingSite();
            site._deployment = await new Deployment
            {
                Serve = rpc => serve(rpc.AddService<INotices, Notices>()),
                ConfigureWorker = builder => AddCache(builder).AddSingleton<IRpcAuthenticator, KeyAuthenticator>(),
                ConfigureFront = builder => AddCache(builder).AddRpcClient<INotices>(Deployment.Target),
                MapWorker = site.Map,
                MapFront = app =>
                {
                    site.Map(app);
                    app.MapRpcGrpcGateway(Deployment.Target);
                },
            }.StartAsync();
            return site;

            IServiceCollection AddCache(WebApplicationBuilder builder) =>
                builder.Services.AddSingleton<IOutputCacheStore>(site).AddOutputCache(o => o.AddBasePolicy(policy ?? new Policy()));
        }

        public async Task AssertPrivateAsync(Dictionary<string, string> credentials)
        {
            foreach (var (door, call) in ListCalls())
            {
                var outcome = await _deployment.CallAsync(door, call with { Headers = credentials });
                Assert.Equal((door, call.Kind, RpcStatusCode.Ok), (door, call.Kind, outcome.Status));
                Assert.DoesNotContain(outcome.Headers.Keys, static name => name.Contains("private", StringComparison.Ordinal));
                await WaitForCacheAsync();

                var stranger = await _deployment.CallAsync(door, call);
                Assert.Equal((door, call.Kind, RpcStatusCode.Unauthenticated), (door, call.Kind, stranger.Status));
                await TakeStoredAsync();
            }
        }

        public async Task AssertStoredAsync(bool expected, Dictionary<string, string> headers)
        {
            foreach (var (door, call) in ListCalls())
            {
                Assert.Equal(RpcStatusCode.Ok, (await _deployment.CallAsync(door, call with { Headers = headers })).Status);
                Assert.Equal((door, call.Kind, expected), (door, call.Kind, await TakeStoredAsync()));
            }
        }

        public async Task<HttpStatusCode> SendAsync(Door door, HttpMethod verb, string method, string header)
        {
            using var request = new HttpRequestMessage(verb, $"/doors.v1.Notices/{method}") { Headers = { { header, "admin" } } };
            using var response = await (door == Door.HttpLocal ? _deployment.Worker : _deployment.Front).Http.SendAsync(request);
            return response.StatusCode;
        }

        /// <summary>Empties the cache, and returns whether it had an entry.</summary>
        public async Task<bool> TakeStoredAsync()
        {
            await WaitForCacheAsync();
            var hasEntry = !_entries.IsEmpty;
            _entries.Clear();
            return hasEntry;
        }

        public ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => new(_entries.GetValueOrDefault(key));

        public ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
        {
            _entries[key] = value;
            return default;
        }

        public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) => default;

        public ValueTask DisposeAsync() => _deployment.DisposeAsync();

        private static IEnumerable<(Door, Call)> ListCalls() =>
            Outside.SelectMany(static door => DoorMatrixTests.CallsOf(door), static (door, call) => (door, call));

        /// <summary>The cache stores a response after it has sent it.</summary>
        private Task WaitForCacheAsync() => Eventually.True(() => Volatile.Read(ref _running) == 0);

        private void Map(WebApplication app)
        {
            app.Use(CountAsync).UseOutputCache().Use(SignInAsync);
            app.MapRpcService<IContract>();
            app.MapRpcService<INotices>();
        }

        private async Task CountAsync(HttpContext http, RequestDelegate next)
        {
            Interlocked.Increment(ref _running);
            try
            {
                await next(http);
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }

        private static Task SignInAsync(HttpContext http, RequestDelegate next)
        {
            if (http.Request.Cookies.ContainsKey("user"))
            {
                http.User = new ClaimsPrincipal(new ClaimsIdentity("Cookies"));
            }

            return next(http);
        }
    }
}
