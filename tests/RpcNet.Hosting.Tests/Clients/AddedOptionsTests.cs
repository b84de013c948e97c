using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Testing;
using static RpcNet.Hosting.Tests.Authorization.Places;

namespace RpcNet.Hosting.Tests.Clients;

/// <summary>Nothing that a caller has set is dropped: on a client, a decorator, a mock or a test host's client.</summary>
public sealed class AddedOptionsTests : IAsyncLifetime
{
    private static readonly ClaimsPrincipal Ann = new(new ClaimsIdentity([new(ClaimTypes.Name, "ann"), new("plan", "gold")], "Test"));

    private readonly ConcurrentQueue<string> _seen = [];
    private RpcTestHost _host = null!;

    private IWork Client => _host.CreateClient<IWork>();

    public async ValueTask InitializeAsync() => _host = await RpcTestHost.StartAsync(builder =>
        builder.Services.AddRpcNet(SetApartTheClasses).AddService<IWork>(new Plain()).AddFilter((call, next) =>
        {
            var metadata = string.Join(',', call.RequestMetadata.Select(static entry => $"{entry.Key}={entry.Value}"));
            _seen.Enqueue($"{metadata}|{call.User.FindFirst("plan")?.Value}|{(call.RemainingTime is null ? "" : "deadline")}");
            call.Trailers.Add("done", "yes");
            return next(call);
        }));

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory(Timeout = 60_000)]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Options_OnAClientOrOnDecoratorsThatPassThemOn_AddUp(int decorators)
    {
        var trailers = 0;
        var client = Client.WithMetadata(new() { { "own", "1" } });
        for (var i = 0; i < decorators; i++)
        {
            client = new PassingDecorator(client);
        }

        await CallAllKindsAsync(client
            .WithMetadata(new() { { "tenant", "old" }, { "trace", "t" } })
            .WithUser(Ann)
            .WithCallOptions(new() { OnTrailers = _ => trailers++ })
            .WithTimeout(TimeSpan.FromMinutes(1))
            .WithCallOptions(new() { Metadata = new() { { "Tenant", "acme" } }, OnTrailers = _ => trailers += 10 })
            .WithCallOptions(null));
        await client.UnaryAsync(default);

        Assert.Equal([.. Enumerable.Repeat("own=1,trace=t,tenant=acme|gold|deadline", 4), "own=1||"], _seen);
        Assert.Equal(44, trailers);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(false, false)]
    public void WaitForReady_StaysUnlessItIsSet(bool? later, bool expected)
    {
        var added = later is { } waits ? new RpcCallOptions { WaitForReady = waits } : new RpcCallOptions();

        var client = Client.WithCallOptions(new() { WaitForReady = true, AffinityKey = "k" }).WithCallOptions(added);

        Assert.Equal((expected, "k"), (((IRpcClient<IWork>)client).CallOptions!.WaitForReady, ((IRpcClient<IWork>)client).CallOptions!.AffinityKey));
    }

    [Fact(Timeout = 60_000)]
    public async Task Mock_WithAnyOption_IsCalled()
    {
        IWork mock = new Plain();

        await CallAllKindsAsync(new Decorator(mock).WithUser(Ann));
        await CallAllKindsAsync(mock.WithUser(Ann).WithTimeout(TimeSpan.Zero).WithMetadata(new() { { "a", "b" } }));

        Assert.Empty(_seen);
    }

    [Fact]
    public void Decorator_HoweverItHoldsItsClient_RefusesOptions()
    {
        var (client, services) = (Client, _host.Services);
        object[] holders =
        [
            client,
            services,
            new Lazy<IWork>(() => services.GetRequiredService<IWork>()),
            new[] { client },
            (1, client),
            new ConcurrentDictionary<int, IWork> { [1] = client },
            Enumerable.Range(0, 10).Aggregate(client, static (inner, _) => new Decorator(inner)),
        ];

        Assert.All(holders, holder =>
        {
            IWork decorator = new Decorator(new Plain()) { Held = holder };
            Assert.Contains("IRpcClient<IWork>", Assert.Throws<ArgumentException>(() => decorator.WithUser(Ann)).Message);
            Assert.Throws<ArgumentException>(() => decorator.WithMetadata(new() { { "a", "b" } }));
        });
    }

    [Fact]
    public void Decorator_WithItsClientInAStaticField_RefusesOptions()
    {
        StaticDecorator.Shared = Client;
        IWork decorator = new StaticDecorator();

        Assert.Throws<ArgumentException>(() => decorator.WithUser(Ann));
    }

    [Theory]
    [InlineData(typeof(IWork))]
    [InlineData(typeof(Login))]
    public void Filter_ThatDependsOnItsOwnClient_IsNamed(Type first)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateApplicationBuilder();
        builder.Services.AddScoped<Login>().AddRpcClient<IWork>("a:1").AddFilter<Login>();
        using var host = builder.Build();
        using var scope = host.Services.CreateScope();

        Assert.Contains("filter Login", Assert.Throws<InvalidOperationException>(() => scope.ServiceProvider.GetService(first)).Message);
    }

    [Fact(Timeout = 60_000)]
    public async Task UserOfATest_OutsideOfItsClient_IsRefused()
    {
        await using var other = await RpcTestHost.StartAsync(
            b => b.Services.AddRpcNet().AddCluster().Services.AddRpcClient<IWork>($"{_host.EndPoint}"), new() { Network = _host.Network });

        var fault = await Assert.ThrowsAsync<RpcFaultException>(
            async () => await other.Services.GetRequiredService<IWork>().WithUser(Ann).UnaryAsync(default));

        Assert.Contains("AcceptForwardedUsers", fault.Message);
    }

    [Theory]
    [InlineData(null, null, "b:1", false)]
    [InlineData(null, null, "a:1", false)]
    [InlineData(null, "iusers", null, false)]
    [InlineData("backend", "backend", "b:1", false)]
    [InlineData("backend", "backend", "a:1", true)]
    [InlineData(null, "mail", "b:1", true)]
    public void Clients_OfTwoTypes_ShareANameOnlyOnPurpose(string? first, string? second, string? target, bool isAllowed)
    {
        var services = new ServiceCollection();
        services.AddRpcClient<Billing.IUsers>("a:1", first);

        var error = Record.Exception(() => services.AddRpcClient<Mail.IUsers>(target, second));

        Assert.Equal(isAllowed, error is null);
        Assert.True(isAllowed || (error!.Message.Contains("Billing+IUsers") && error.Message.Contains("Mail+IUsers")));
    }

    private static async Task CallAllKindsAsync(IWork client)
    {
        await client.UnaryAsync(default);
        await client.UploadAsync(One, default);
        await client.DownloadAsync(default).CountAsync();
        await client.ExchangeAsync(One, default).CountAsync();
    }

    private static class Billing
    {
        public interface IUsers;
    }

    private static class Mail
    {
        public interface IUsers;
    }

    private sealed class Login(IWork work) : IRpcFilter
    {
        public async ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) => await work.UnaryAsync(default);
    }

    private sealed class PassingDecorator(IWork inner) : Decorator(inner), IRpcClient<IWork>
    {
        public RpcCallOptions? CallOptions => null;

        public IWork WithCallOptions(RpcCallOptions? options) => new PassingDecorator(Inner.WithCallOptions(options));
    }

    private sealed class StaticDecorator() : Decorator(new Plain())
    {
        public static IWork? Shared { get; set; }
    }

    private class Decorator(IWork inner) : IWork
    {
        public object? Held { get; init; }

        protected IWork Inner => inner;

        public ValueTask<int> UnaryAsync(CancellationToken token) => inner.UnaryAsync(token);

        public ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => inner.UploadAsync(items, token);

        public IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => inner.DownloadAsync(token);

        public IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, CancellationToken token) => inner.ExchangeAsync(items, token);
    }
}
