using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using static RpcNet.Hosting.Tests.Authorization.Places;

namespace RpcNet.Hosting.Tests.Clients;

/// <summary>Whatever adds a token to a call gets the scope of the caller.</summary>
public sealed class CallerScopeTests
{
    private static readonly Dictionary<string, Action<IRpcClientBuilder>> Ways = new()
    {
        ["builder"] = static client => client.AddBearerToken(ReadAsync),
        ["options"] = static client => client.Configure(static o => o.AddBearerToken(ReadAsync)),
        ["filter"] = static client => client.AddFilter<SessionFilter>(),
        ["scoped filter"] = static client => client.AddFilter<SessionFilter>().Services.AddScoped<SessionFilter>(),
        ["filter with a list"] = static client => client.AddFilter<ListFilter>(),
        ["filter beside a key"] = static client => client.AddFilter<SessionFilter>().Services.AddKeyedSingleton<Session>("system"),
        ["filter with a key"] = static client => client.AddFilter<KeyedFilter>().Services
            .AddKeyedScoped<IRpcFilter, SessionFilter>("user").AddKeyedSingleton<IRpcFilter, CountingFilter>("other"),
        ["filter with a generic"] = static client => client.AddFilter<GenericFilter>().Services.AddTransient(typeof(Holder<>)),
    };

    private readonly List<string?> _seen = [];

    public static TheoryData<string, string?> Cases =>
        new(Ways.Keys.SelectMany(static way => new[] { (way, null), (way, (string?)"named") }));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Cases))]
    public async Task Token_ComesFromTheCallersScope_OrANewOne(string way, string? name)
    {
        await using var server = await StartServerAsync();
        await using var host = await StartClientAsync(server, name, Ways[way]);
        var ann = SignIn(host, "ann");
        await using var bob = SignIn(host, "bob");
        var ofAnn = ann.ServiceProvider.GetRequiredKeyedService<IWork>(name);
        var ofBob = bob.ServiceProvider.GetRequiredKeyedService<IWork>(name);

        Assert.Equal("Bearer ann", await CallAsync(ofAnn));
        Assert.Equal("Bearer bob", await CallAsync(ofBob.WithCallOptions(new RpcCallOptions())));
        Assert.Equal("Bearer nobody", await CallAsync(host.Services.GetRequiredKeyedService<IWork>(name)));
        Assert.Equal("Bearer nobody", await CallAsync(bob.ServiceProvider.GetRequiredService<Consumer>().Client));
        await ann.DisposeAsync();
        if (way.Contains("filter"))
        {
            Assert.Equal("Bearer ann", await CallAsync(ofAnn));
        }
        else
        {
            await Assert.ThrowsAsync<ObjectDisposedException>(() => CallAsync(ofAnn));
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Token_FromASingleton_WorksAfterTheScopeHasEnded()
    {
        await using var server = await StartServerAsync();
        await using var host = await StartClientAsync(server, name: null, static client => client
            .AddBearerToken(static (services, _) => new(services.GetRequiredService<Holder<string>>().Value))
            .Services.AddSingleton(new Holder<string>("site")));
        var scope = SignIn(host, "ann");
        var client = scope.ServiceProvider.GetRequiredService<IWork>();

        await scope.DisposeAsync();

        Assert.Equal("Bearer site", await CallAsync(client));
    }

    [Fact(Timeout = 60_000)]
    public async Task Token_ThatNeverComes_EndsTheCallAtItsDeadline()
    {
        await using var server = await StartServerAsync();
        await using var host = await StartClientAsync(
            server, name: null, static client => client.AddBearerToken(static (_, _) => new(new TaskCompletionSource<string>().Task)));
        var client = host.Services.GetRequiredService<IWork>().WithTimeout(TimeSpan.FromMilliseconds(20));

        var fault = await Assert.ThrowsAsync<RpcFaultException>(async () => await client.UnaryAsync(Token));

        Assert.Equal((RpcStatusCode.DeadlineExceeded, false), (fault.Status, fault.MayHaveExecuted));
    }

    [Theory(Timeout = 60_000)]
    [InlineData("filter", "Bearer ann")]
    [InlineData("scoped filter", "Bearer ann")]
    [InlineData("filter with a list", "Bearer ann")]
    [InlineData("filter with a key", "Bearer ann")]
    [InlineData("filter with a generic", "Bearer ann")]
    [InlineData("builder", "Bearer ann")]
    [InlineData("context", null)]
    public async Task Call_WhoseScopeEndsWhileAnOuterFilterWaits_KeepsItsUserOrFails(string way, string? expected)
    {
        var ended = new TaskCompletionSource();
        await using var server = await StartServerAsync();
        await using var host = await StartClientAsync(server, name: null, client =>
        {
            client.AddFilter(WaitFor(_ => ended.Task));
            Ways.GetValueOrDefault(way, static c => c.AddFilter<CountingFilter>())(client);
        });
        var scope = SignIn(host, "ann");
        var work = scope.ServiceProvider.GetRequiredService<IWork>();
        Task[] calls =
        [
            work.UnaryAsync(Token).AsTask(),
            work.UploadAsync(One, Token).AsTask(),
            work.DownloadAsync(Token).CountAsync(Token).AsTask(),
            work.ExchangeAsync(One, Token).CountAsync(Token).AsTask(),
        ];

        await scope.DisposeAsync();
        ended.SetResult();

        foreach (var call in calls)
        {
            Assert.Equal(expected is null, await Record.ExceptionAsync(() => call) is ObjectDisposedException);
        }

        Assert.Equal(Enumerable.Repeat(expected, expected is null ? 0 : calls.Length), _seen);
    }

    [Fact(Timeout = 60_000)]
    public async Task Filter_WithoutScopedServices_IsCreatedOnce_AndSeesTheCallersScope()
    {
        await using var server = await StartServerAsync();
        await using var host = await StartClientAsync(server, name: null, static client => client.AddFilter<CountingFilter>());
        await using var ann = SignIn(host, "ann");
        await using var bob = SignIn(host, "bob");

        await ann.ServiceProvider.GetRequiredService<IWork>().UnaryAsync(Token);
        await bob.ServiceProvider.GetRequiredService<IWork>().UnaryAsync(Token);

        Assert.Equal(["ann 1", "bob 2"], _seen);
    }

    [Fact]
    public void Client_WithoutATokenOrAFilter_StaysASingleton()
    {
        var services = new ServiceCollection();
        services.AddRpcClient<IWork>("server:61000").Configure(static o => o.Connections = 2);
        services.AddRpcClient<IGreeter>("server:61000").Configure(static o => o.AddBearerToken(ReadAsync));

        Assert.Equal(ServiceLifetime.Singleton, services.Single(static d => d.ServiceType == typeof(IWork)).Lifetime);
        Assert.Equal(ServiceLifetime.Transient, services.Single(static d => d.ServiceType == typeof(IGreeter)).Lifetime);
    }

    private static ValueTask<string> ReadAsync(IServiceProvider services, CancellationToken _) =>
        new(services.GetRequiredService<Session>().User);

    private static RpcInlineFilter WaitFor(Func<RpcCallContext, Task> wait) => new(async (call, next) =>
    {
        await wait(call);
        await next(call);
    });

    private static AsyncServiceScope SignIn(RpcTestHost host, string user)
    {
        var scope = host.Services.CreateAsyncScope();
        scope.ServiceProvider.GetRequiredService<Session>().User = user;
        return scope;
    }

    private static Task<RpcTestHost> StartClientAsync(RpcTestHost server, string? name, Action<IRpcClientBuilder> configure) =>
        RpcTestHost.StartAsync(
            builder =>
            {
                builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
                builder.Services.AddScoped<Session>().AddSingleton(p => new Consumer(p.GetRequiredKeyedService<IWork>(name)));
                configure(builder.Services.AddRpcClient<IWork>($"{server.EndPoint}", name));
            },
            new RpcTestHostOptions { Network = server.Network },
            Token);

    private Task<RpcTestHost> StartServerAsync() => RpcTestHost.StartAsync(
        builder => builder.Services.AddRpcNet(SetApartTheClasses).AddService<IWork>(new Plain()).AddFilter((call, next) =>
        {
            lock (_seen)
            {
                _seen.Add(call.RequestMetadata["authorization"]);
            }

            return next(call);
        }),
        cancellationToken: Token);

    /// <summary>Returns the token of all kinds of call.</summary>
    private async Task<string?> CallAsync(IWork client)
    {
        _seen.Clear();
        await client.UnaryAsync(Token);
        await client.UploadAsync(One, Token);
        await client.DownloadAsync(Token).CountAsync(Token);
        await client.ExchangeAsync(One, Token).CountAsync(Token);
        return Assert.Single(_seen.Distinct());
    }

    public sealed record Consumer(IWork Client);

    public sealed class Session
    {
        public string User { get; set; } = "nobody";
    }

    public sealed class SessionFilter(Session session) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            context.RequestMetadata.Add("authorization", $"Bearer {session.User}");
            return next(context);
        }
    }

    public sealed class ListFilter(IEnumerable<Session> sessions) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
            new SessionFilter(sessions.Single()).InvokeAsync(context, next);
    }

    public sealed class KeyedFilter([FromKeyedServices("user")] IRpcFilter inner) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) => inner.InvokeAsync(context, next);
    }

    public sealed record Holder<T>(T Value);

    public sealed class GenericFilter(Holder<Session> session) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
            new SessionFilter(session.Value).InvokeAsync(context, next);
    }

    public sealed class CountingFilter : IRpcFilter
    {
        private int _calls;

        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            context.RequestMetadata.Add("authorization", $"{context.Services!.GetRequiredService<Session>().User} {++_calls}");
            return next(context);
        }
    }
}
