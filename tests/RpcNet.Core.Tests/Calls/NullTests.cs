using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Calls;

[RpcService("tests.v1.Names")]
public interface INames
{
    ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken = default);

    ValueTask<string> JoinAsync(string first, string? second, CancellationToken cancellationToken = default);

    ValueTask<string?> FindAsync(string? name, CancellationToken cancellationToken = default);

    ValueTask<int> CountAsync(IAsyncEnumerable<string> names, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ListAsync(string? last, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string?> MirrorAsync(IAsyncEnumerable<string?> names, CancellationToken cancellationToken = default);
}

/// <summary>
/// Values that a contract declares without "?" are never null. The side that passes null gets an error with the method, the parameter and a
/// solution, and the other side's code never gets the null.
/// </summary>
public sealed class NullTests
{
    private readonly Names _names = new();
    private readonly LogRecorder _log = new();

    [Fact]
    public async Task Argument_Null_FailsAtTheCallerBeforeAnythingIsSent()
    {
        await using var fixture = await StartAsync();
        var client = fixture.Channel.CreateClient<INames>();
        foreach (var (method, parameter, call) in new (string, string, Action)[]
        {
            ("Greet", "name", () => _ = client.GreetAsync(null!)),
            ("Join", "first", () => _ = client.JoinAsync(null!, "b")),
            ("Count", "names", () => _ = client.CountAsync(null!)),
            ("Mirror", "names", () => _ = client.MirrorAsync(null!)),
        })
        {
            var e = Assert.Throws<ArgumentNullException>(call);
            Assert.Equal(parameter, e.ParamName);
            Assert.Contains($"tests.v1.Names/{method}", e.Message);
            Assert.Contains("'?'", e.Message);
        }

        Assert.Equal(0, fixture.Server.Connections);
    }

    /// <summary>A caller without the check, such as another language, a filter or an earlier version.</summary>
    [Theory]
    [InlineData("Greet", new byte[] { 0xC0 }, "The argument 'name' is null")]
    [InlineData("Join", new byte[] { 0x92, 0xC0, 0xC0 }, "The argument 'first' is null")]
    public async Task Argument_NullOnTheWire_IsInvalidArgumentAndNotHandled(string name, byte[] payload, string reason)
    {
        await using var fixture = await StartAsync();
        var method = new RpcUnaryMethod<ReadOnlyMemory<byte>, string?>("tests.v1.Names", name, RpcMarshaller.Raw, RpcMarshaller.Value<string?>());
        var fault = await Eventually.Fault(fixture.Channel.InvokeUnaryAsync(method, payload, null, default));
        Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
        Assert.Contains($"tests.v1.Names/{name}", fault.Message);
        Assert.Contains(reason, fault.Message);
        Assert.Equal(0, _names.Calls);
    }

    [Fact]
    public async Task ItemOfTheCaller_Null_IsInvalidArgument()
    {
        await using var fixture = await StartAsync();
        var fault = await Eventually.Fault(fixture.Channel.CreateClient<INames>().CountAsync(new[] { "a", null! }.ToAsyncEnumerable()));
        Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
        Assert.Contains("tests.v1.Names/Count", fault.Message);
        Assert.StartsWith("An item of 'names' is null", fault.Message);
    }

    [Fact]
    public async Task Result_Null_IsTheServersErrorAndInItsLog()
    {
        await using var fixture = await StartAsync();
        var client = fixture.Channel.CreateClient<INames>();
        var fault = await Eventually.Fault(client.GreetAsync("nobody"));
        Assert.Equal(RpcStatusCode.Internal, fault.Status);
        Assert.Contains("tests.v1.Names/Greet", fault.Message);
        Assert.StartsWith("The result is null", fault.Message);
        Assert.Single(_log.Entries, static e => e.EventId == 1101 && e.Text.Contains("tests.v1.Names/Greet", StringComparison.Ordinal));

        fault = await Assert.ThrowsAsync<RpcFaultException>(() => Eventually.All(client.ListAsync(null)));
        Assert.Equal(RpcStatusCode.Internal, fault.Status);
        Assert.Contains("tests.v1.Names/List", fault.Message);
        Assert.StartsWith("An item of the result is null", fault.Message);
        Assert.Single(_log.Entries, static e => e.EventId == 1101 && e.Text.Contains("tests.v1.Names/List", StringComparison.Ordinal));
    }

    /// <summary>A server without the check.</summary>
    [Fact]
    public async Task Result_NullOnTheWire_IsInternalAtTheCaller()
    {
        await using var fixture = await RpcFixture.StartAsync(
            services: static map => map.MapUnary<string, string?>("tests.v1.Names/Greet", static (_, _, _) => new((string?)null)));
        var fault = await Eventually.Fault(fixture.Channel.CreateClient<INames>().GreetAsync("nobody"));
        Assert.Equal(RpcStatusCode.Internal, fault.Status);
        Assert.Contains("The response of tests.v1.Names/Greet", fault.Message);
        Assert.StartsWith("The result is null", fault.Message);
    }

    [Fact]
    public async Task Nullable_Null_Travels()
    {
        await using var fixture = await StartAsync();
        var client = fixture.Channel.CreateClient<INames>();
        Assert.Null(await Eventually.Soon(client.FindAsync(null)));
        Assert.Equal("a", await Eventually.Soon(client.JoinAsync("a", null)));
        Assert.Equal(["a", null], await Eventually.All(client.MirrorAsync(new[] { "a", null }.ToAsyncEnumerable())));
    }

    private Task<RpcFixture> StartAsync() =>
        RpcFixture.StartAsync(new RpcServerOptions { EnableDetailedErrors = true }, services: map => map.AddService<INames>(_names), loggers: _log);

    private sealed class Names : INames
    {
        private int _calls;

        public int Calls => Volatile.Read(ref _calls);

        public ValueTask<string> GreetAsync(string name, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _calls);
            return new(name == "nobody" ? null! : $"Hello {name}");
        }

        public ValueTask<string> JoinAsync(string first, string? second, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _calls);
            return new(first + second);
        }

        public ValueTask<string?> FindAsync(string? name, CancellationToken cancellationToken) => new(name);

        public async ValueTask<int> CountAsync(IAsyncEnumerable<string> names, CancellationToken cancellationToken) =>
            await names.CountAsync(cancellationToken);

        public IAsyncEnumerable<string> ListAsync(string? last, CancellationToken cancellationToken) =>
            new[] { "a", last! }.ToAsyncEnumerable();

        public IAsyncEnumerable<string?> MirrorAsync(IAsyncEnumerable<string?> names, CancellationToken cancellationToken) => names;
    }
}
