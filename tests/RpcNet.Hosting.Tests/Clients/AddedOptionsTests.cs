using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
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
        builder.Services.AddRpcNet().AddService<IWork>(new Plain()).AddFilter((call, next) =>
        {
            var metadata = string.Join(',', call.RequestMetadata.Select(static entry => $"{entry.Key}={entry.Value}"));
            _seen.Enqueue($"{metadata}|{call.User.FindFirst("plan")?.Value}|{(call.RemainingTime is null ? "" : "deadline")}");
            call.Trailers.Add("done", "yes");
            return next(call);
        }));

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory(Timeout = 60_000)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Options_OnAClientOrItsDecorators_AddUp(int decorators)
    {
        var trailers = 0;
        var client = Client.WithMetadata(new() { { "own", "1" } });
        for (var i = 0; i < decorators; i++)
        {
            client = new Decorator(client);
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

        await CallAllKindsAsync(mock.WithUser(Ann).WithTimeout(TimeSpan.Zero).WithMetadata(new() { { "a", "b" } }));

        Assert.Empty(_seen);
        Assert.Throws<ArgumentException>(() => new Decorator(Client).WithUser(Ann));
    }

    [Fact(Timeout = 60_000)]
    public async Task Decorator_ThatCallsAfterItsOwnCall_DoesNotActForItsEarlierCaller()
    {
        var ended = new TaskCompletionSource();
        Task? later = null;
        IWork decorator = new Decorator(Client) { OnCall = () => later = ended.Task.ContinueWith(_ => Client.UnaryAsync(default).AsTask()).Unwrap() };

        await decorator.WithUser(Ann).UnaryAsync(default);
        ended.SetResult();

        await Assert.ThrowsAsync<InvalidOperationException>(() => later!);
        Assert.Single(_seen);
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

    private sealed class Decorator(IWork inner) : IWork
    {
        public Action? OnCall { get; init; }

        public async ValueTask<int> UnaryAsync(CancellationToken token)
        {
            await Task.Yield();
            OnCall?.Invoke();
            return await inner.UnaryAsync(token);
        }

        public ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token) => inner.UploadAsync(items, token);

        public IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => inner.DownloadAsync(token);

        public async IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, [EnumeratorCancellation] CancellationToken token)
        {
            yield return 0;
            await foreach (var item in inner.ExchangeAsync(items, token))
            {
                yield return item;
            }
        }
    }
}
