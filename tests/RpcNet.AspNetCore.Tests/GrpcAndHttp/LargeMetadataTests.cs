using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>A fault about too much metadata says what takes the room and what helps, except to outside callers.</summary>
public sealed class LargeMetadataTests
{
    private const int Limit = 90_000;
    private const string Value = "secret";
    private const string Groups = "forwarded claim 'groups' (1500 values, 58";

    private static readonly Door[] Outside = [Door.HttpForwarded, Door.Gateway, Door.GrpcWeb];

    private readonly ConcurrentQueue<string> _log = new();

    [Fact(Timeout = Limit)]
    public async Task Fault_OfEachPartAndKindOfCall_NamesThePartAndARemedy()
    {
        await using var d = await StartAsync();
        var client = d.Front.Services.GetRequiredService<IContract>();
        var large = Value.PadRight(50_000, 'x');
        (IContract Client, string Expected)[] requests =
        [
            (client.WithUser(CreateUser(1500)), @"'groups' \(1500 values, 58\d+ bytes\).*ForwardUser\(.*raise .* server's process"),
            (client.WithUser(CreateUser(3000)), @"'groups' \(3000 values.*ForwardUser\(.*can't be raised"),
            (client.WithMetadata(new() { { "authorization", large } }), @"entry 'authorization' \(50013 bytes\)\. Use a token"),
            (client.WithMetadata(new() { { "a", Value }, { "b-bin", new byte[50_000] } }), @"entry 'b-bin' \(50005 bytes\), entry 'a'"),
        ];
        foreach (var (caller, expected) in requests)
        {
            await AssertFaultsAsync(caller, expected);
        }

        d.Script.OnCall = (call, token) => Task.Run(() => call.ResponseMetadata.Add("report", large), token);
        await AssertFaultsAsync(client, @"entry 'report' \(50006 bytes\).*client's process");
        d.Script.OnCall = (call, token) => Task.Run(() => call.Trailers.Add("report", large), token);
        await AssertFaultsAsync(client, @"trailer 'report' \(50006 bytes\).*client's process");
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.HttpForwarded, false)]
    [InlineData(Door.HttpForwarded, true)]
    [InlineData(Door.Gateway, false)]
    [InlineData(Door.GrpcWeb, true)]
    public async Task Claims_BehindADoor_AreNamedOnlyInTheLog(Door door, bool isAtSecondHop)
    {
        await using var d = await StartAsync(claims: isAtSecondHop ? [ClaimTypes.Name] : []);
        d.Script.OnCall = (_, token) => d.Worker.Services.GetRequiredService<IContract>().WithUser(CreateUser(1500)).ReadAsync("", token);

        var outcome = await d.CallAsync(door, new Call(RpcMethodKind.Unary));

        Assert.Equal(RpcStatusCode.ResourceExhausted, outcome.Status);
        Assert.DoesNotContain("groups", outcome.Text ?? "");
        var log = isAtSecondHop ? d.Worker.Log.Entries.Select(static e => e.Text) : _log;
        Assert.Contains(log, static line => line.Contains(Groups, StringComparison.Ordinal));
    }

    [Theory(Timeout = Limit)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Remedy_ThatTheFaultNames_Works(bool raisesLimit)
    {
        await using var d = await StartAsync(raisesLimit ? [] : [ClaimTypes.NameIdentifier, ClaimTypes.Name], raisesLimit);
        if (raisesLimit)
        {
            d.Script.OnCall = (call, token) => Task.Run(() => call.Trailers.Add("report", new string('x', 20_000)), token);
        }

        await d.Front.Services.GetRequiredService<IContract>().WithUser(CreateUser(1500)).AskAsync("");
        foreach (var door in Outside)
        {
            Assert.Equal(RpcStatusCode.Ok, (await d.CallAsync(door, new Call(RpcMethodKind.Unary))).Status);
        }
    }

    private static ClaimsPrincipal CreateUser(int groups) => new(new ClaimsIdentity(
        Enumerable.Range(0, groups).Select(static i => new Claim("groups", $"{Value}{i:D30}")).Append(new("name", Value)),
        "Password",
        "name",
        "groups"));

    private static async Task AssertFaultsAsync(IContract client, string expected)
    {
        Func<Task>[] calls =
        [
            () => client.AskAsync(""),
            () => client.DownloadAsync("").ToListAsync().AsTask(),
            () => client.UploadAsync(new MemoryStream()),
            () => client.ConverseAsync(AsyncEnumerable.Repeat("", 1)).ToListAsync().AsTask(),
        ];
        foreach (var call in calls)
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(call);
            Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
            Assert.Matches(expected, fault.Message);
            Assert.DoesNotContain(Value, fault.Message);
        }
    }

    private Task<Deployment> StartAsync(string[]? claims = null, bool raisesLimit = false)
    {
        return new Deployment
        {
            Serve = static rpc => new Deployment().Serve(rpc.AcceptForwardedUsers()),
            ConfigureWorker = builder =>
            {
                SetLimit(builder);
                builder.Services.AddRpcClient<IContract>(Deployment.Target);
            },
            ConfigureFront = builder =>
            {
                SetLimit(builder);
                builder.Logging.AddProvider(new Log(_log));
                builder.Services.AddHttpContextAccessor().ConfigureAll<RpcClientOptions>(Forward);
            },
            MapFront = app =>
            {
                app.Use(static (http, next) =>
                {
                    http.User = CreateUser(1500);
                    return next(http);
                });
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Deployment.Target, Forward);
            },
        }.StartAsync();

        void Forward(RpcClientOptions client) => client.ForwardUser(claims ?? []);

        void SetLimit(WebApplicationBuilder builder) =>
            builder.Configuration["RpcNet:Server:MaxMetadataBytes"] = raisesLimit ? "61440" : null;
    }

    private sealed class Log(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        IDisposable? ILogger.BeginScope<TState>(TState state) => null;

        void ILogger.Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            lines.Enqueue(format(state, error));

        public void Dispose()
        {
        }
    }
}
