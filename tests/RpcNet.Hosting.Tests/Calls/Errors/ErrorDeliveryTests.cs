using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Batching;
using RpcNet.Filters;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Calls.Errors;

/// <summary>Declared errors between versions, through other services, and with data that can't travel.</summary>
public sealed class ErrorDeliveryTests : IAsyncLifetime
{
    private readonly Exchange _exchange = new() { OnCall = static (_, _) => throw new OutOfStockException("tea", 2) };
    private readonly Warnings _warnings = new();
    private RpcTestHost _host = null!;

    /// <summary>Other versions of the error.</summary>
    [RpcService("tests.calls.Versions")]
    public interface IVersions
    {
        [RpcError<NewerException>(Name = "OutOfStock")]
        Task NewerAsync(CancellationToken cancellationToken);

        [RpcError<RetypedException>(Name = "OutOfStock")]
        Task RetypedAsync(CancellationToken cancellationToken);
    }

    public async ValueTask InitializeAsync() => _host = await RpcTestHost.StartAsync(builder =>
    {
        builder.Logging.AddProvider(_warnings);
        builder.Services.AddRpcNet().AddService<IExchange>(_exchange).AddService<IDeclaringExchange>(_exchange).AddFilter<RpcLoggingFilter>();
    });

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task Caller_WithAnotherVersion_GetsWhatBothKnowOrAnOrdinaryFault()
    {
        var unknown = await CallWithAsync([]);
        Assert.Equal((RpcStatusCode.FailedPrecondition, "Only 2 left.", "OutOfStock", null), (unknown.Status, unknown.Message, unknown.ErrorName, unknown.Error));

        var newer = Assert.IsType<NewerException>((await CallWithAsync(ErrorDeliveryTestsVersionsContract.NewerMethod.Errors)).Error);
        Assert.Equal(("tea", null, "Only 2 left."), (newer.Sku, newer.Store, newer.Message));

        var retyped = await CallWithAsync(ErrorDeliveryTestsVersionsContract.RetypedMethod.Errors);
        Assert.Equal((RpcStatusCode.FailedPrecondition, "Only 2 left. (the error's data can't be read)", null), (retyped.Status, retyped.Message, retyped.Error));
        Assert.IsType<RpcSerializationException>(retyped.InnerException);
        Assert.Empty(_warnings.Ids);
    }

    [Fact]
    public async Task Error_OfANestedCall_KeepsItsDataOnlyIfDeclared()
    {
        _exchange.OnCall = async (context, _) => await (context.Method.Name == "Ping" ? throw new SoldOutException() : PingAsync());

        var error = await Assert.ThrowsAsync<OutOfStockException>(async () => await _host.CreateClient<IDeclaringExchange>().AskAsync(new([])));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(async () => await _host.CreateClient<IExchange>().AskAsync(new([])));

        Assert.Equal("all", error.Sku);
        Assert.Equal((RpcStatusCode.FailedPrecondition, "Only 0 left.", null), (fault.Status, fault.Message, fault.ErrorName));
        Assert.Empty(_warnings.Ids);
    }

    [Fact]
    public async Task Error_OfABatch_Arrives()
    {
        await using var batcher = new RpcBatcher<int, int>(static (_, _) => throw new SoldOutException(), new());
        _exchange.OnCall = async (_, token) => await batcher.InvokeAsync(1, token);

        Assert.Equal("all", (await Assert.ThrowsAsync<OutOfStockException>(PingAsync)).Sku);
    }

    [Theory]
    [InlineData(1120, "can't be serialized")]
    [InlineData(1121, "exceed the caller's limit")]
    public async Task Error_ThatCannotBeSent_IsAnOrdinaryFaultAndLogged(int eventId, string note)
    {
        _exchange.OnCall = (_, _) => throw (eventId == 1120 ? new BrokenException() : new OutOfStockException(new string('x', 10_000), 2));

        var fault = await Assert.ThrowsAsync<RpcFaultException>(PingAsync);

        Assert.Equal((RpcStatusCode.FailedPrecondition, "OutOfStock"), (fault.Status, fault.ErrorName));
        Assert.Contains(note, fault.Message);
        Assert.Equal([eventId], _warnings.Ids);
    }

    [Theory]
    [InlineData("x", 8_200)]
    [InlineData("😀", 100_000)]
    public async Task Error_WithALongMessage_ArrivesWithItsDataAndAShortenedText(string letter, int count)
    {
        var text = string.Concat(Enumerable.Repeat(letter, count));
        _exchange.OnCall = (_, _) => throw new WordyException(text);

        var error = await Assert.ThrowsAsync<OutOfStockException>(PingAsync);

        Assert.Equal("tea", error.Sku);
        Assert.StartsWith(text[..1000], error.Message);
        Assert.DoesNotContain('\uFFFD', error.Message);
        Assert.Empty(_warnings.Ids);
    }

    [Fact]
    public async Task Error_WithLargeTrailers_ArrivesWithItsData()
    {
        _exchange.OnCall = (call, _) =>
        {
            call.Trailers.Add("report", new string('x', 10_000));
            throw new SoldOutException();
        };

        Assert.Equal("all", (await Assert.ThrowsAsync<OutOfStockException>(PingAsync)).Sku);
    }

    [Fact]
    public async Task Fault_WithALongMessage_KeepsItsDetailsAndTrailers()
    {
        _exchange.OnCall = static (_, _) =>
            throw new RpcFaultException(RpcStatusCode.NotFound, new string('x', 10_000), new byte[] { 1 }) { Trailers = { { "tray", "2" } } };

        var fault = await Assert.ThrowsAsync<RpcFaultException>(PingAsync);

        Assert.Equal((1, "2"), (fault.Details.Length, fault.Trailers["tray"]));
        Assert.Contains("shortened", fault.Message);
    }

    private async Task PingAsync() => await _host.CreateClient<IDeclaringExchange>().PingAsync();

    private Task<RpcFaultException> CallWithAsync(IReadOnlyList<RpcDeclaredError> errors)
    {
        var method = new RpcUnaryMethod<RpcEmpty, RpcEmpty>("tests.calls.DeclaringExchange", "Ping", RpcMarshaller.Empty, RpcMarshaller.Empty) { Errors = errors };
        return Assert.ThrowsAsync<RpcFaultException>(async () => await _host.Channel.InvokeUnaryAsync(method, default, null, default));
    }

    public sealed class NewerException(string sku, string store) : Exception(store.Trim())
    {
        public string Sku { get; } = sku;

        public string? Store { get; } = store;
    }

    public sealed class RetypedException : Exception
    {
        public int Sku { get; set; }
    }

    private sealed class SoldOutException() : OutOfStockException("all", 0);

    private sealed class WordyException(string text) : OutOfStockException("tea", 2)
    {
        public override string Message => text;
    }

    private sealed class BrokenException() : OutOfStockException("", 0)
    {
        public override string Message => throw new FormatException();
    }

    /// <summary>Keeps the warnings and errors of clients and servers.</summary>
    private sealed class Warnings : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<int> Ids { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel) && eventId.Id < 1200)
            {
                Ids.Enqueue(eventId.Id);
            }
        }

        public void Dispose()
        {
        }
    }
}
