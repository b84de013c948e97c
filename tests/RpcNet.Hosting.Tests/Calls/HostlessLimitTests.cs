using System.Net;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls;

[RpcService("tests.calls.Limited")]
[RpcConcurrencyLimit(1, MaxWaiting = 0)]
public interface ILimited
{
    Task<int> PlainAsync(int id);

    [RpcConcurrencyLimit(2, MaxWaiting = 0)]
    Task<int> DeclaredAsync(int id);
}

/// <summary>A server without a host reads [RpcConcurrencyLimit] by the same rule as a host.</summary>
public sealed class HostlessLimitTests
{
    private const int Calls = 8;

    private readonly TaskCompletionSource<int> _release = new();

    [Theory]
    [InlineData("instance", "Plain", 1)]
    [InlineData("instance", "Declared", 2)]
    [InlineData("factory", "Plain", 1)]
    [InlineData("factory", "Declared", 2)]
    [InlineData("limited", "Plain", 3)]
    [InlineData("limited", "Declared", 4)]
    [InlineData("handler", "Plain", 5)]
    public async Task Calls_BeyondTheMostSpecificLimit_AreRefused(string code, string method, int slots)
    {
        var map = new RpcServiceMap();
        _ = code switch
        {
            "instance" => map.AddService<ILimited>(new Plain(_release.Task)),
            "factory" => map.AddService<ILimited>(_ => new Plain(_release.Task)),
            "limited" => map.AddService<ILimited>(new Limited(_release.Task)),
            _ => map.MapUnary<int, int>(
                "tests.calls.Limited/Plain", [RpcConcurrencyLimit(5, MaxWaiting = 0)] (_, _, _) => new(_release.Task)),
        };

        // An application that restarts its server can keep its map.
        _ = new RpcServer(map, new());
        var faults = await CallAsync(map, method);
        Assert.Equal(Enumerable.Repeat(RpcStatusCode.ResourceExhausted, Calls - slots), faults.Select(static f => f.Status));
    }

    [Fact]
    public async Task Limit_OfAClassBehindAFactory_IsNotIgnoredSilently()
    {
        var faults = await CallAsync(new RpcServiceMap().AddService<ILimited>(_ => new Limited(_release.Task)), "Plain");
        Assert.Contains(faults, static f => f.Message.Contains("[RpcConcurrencyLimit] of Limited", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rule_OfAClassBehindAFactory_IsNotIgnoredSilently()
    {
        var faults = await CallAsync(new RpcServiceMap().AddService<ILimited>(static _ => new Guarded()), "Plain");
        Assert.Contains(faults, static f => f.Message.Contains("[Authorize] of tests.calls.Limited/Plain needs a host", StringComparison.Ordinal));
    }

    [Fact]
    public void Limit_OutOfRange_IsRefused() => Assert.Throws<InvalidOperationException>(
        static () => new RpcServiceMap().MapUnary<int, int>("a/B", [RpcConcurrencyLimit(0)] static (_, _, _) => default));

    private async Task<RpcFaultException[]> CallAsync(RpcServiceMap map, string method)
    {
        var started = 0;
        var counter = new RpcInlineFilter((context, next) =>
        {
            Interlocked.Increment(ref started);
            return next(context);
        });
        var server = new RpcServer(map, new() { EnableDetailedErrors = true, Filters = [counter] });
        var transport = new InMemoryNetwork().CreateTransport("server");
        var tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server };
        await using var listener = await RpcListener.StartAsync(transport, new IPEndPoint(transport.Address, 0), tls, [server]);
        await using var channel = new RpcChannel(transport, new RpcChannelOptions
        {
            Target = listener.LocalEndPoint,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        });
        var client = channel.CreateClient<ILimited>();
        var calls = Enumerable.Range(0, Calls)
            .Select(i => Record.ExceptionAsync(() => method == "Plain" ? client.PlainAsync(i) : client.DeclaredAsync(i)).AsTask())
            .ToList();
        await Eventually.True(() => calls.Count(static c => c.IsCompleted) + started >= Calls);
        _release.SetResult(0);
        return [.. (await Task.WhenAll(calls)).OfType<RpcFaultException>()];
    }

    [Microsoft.AspNetCore.Authorization.Authorize]
    private sealed class Guarded : ILimited
    {
        public Task<int> PlainAsync(int id) => Task.FromResult(id);

        public Task<int> DeclaredAsync(int id) => Task.FromResult(id);
    }

    private sealed class Plain(Task<int> result) : ILimited
    {
        public Task<int> PlainAsync(int id) => result;

        public Task<int> DeclaredAsync(int id) => result;
    }

    [RpcConcurrencyLimit(3, MaxWaiting = 0)]
    private sealed class Limited(Task<int> result) : ILimited
    {
        public Task<int> PlainAsync(int id) => result;

        [RpcConcurrencyLimit(4, MaxWaiting = 0)]
        Task<int> ILimited.DeclaredAsync(int id) => result;
    }
}
