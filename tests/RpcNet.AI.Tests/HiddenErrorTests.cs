using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;
using RpcNet.Hosting;

namespace RpcNet.AI.Tests;

/// <summary>A model's exception is hidden like a handler's: the log has its text, and the caller only with detailed errors.</summary>
public sealed class HiddenErrorTests : ILoggerProvider, ILogger
{
    private const string Secret = "Password=hunter2";

    private volatile bool _isLogged;

    public static TheoryData<string, bool> Causes
    {
        get
        {
            string[] causes = ["bug", "argument", "timeout", "http", "content"];
            return [.. causes.SelectMany(static cause => new[] { (cause, false), (cause, true) })];
        }
    }

    [Theory]
    [MemberData(nameof(Causes))]
    public async Task Model_Fails_TheCallerGetsOnlyTheStatus(string cause, bool isDetailed)
    {
        var (exception, status) = cause switch
        {
            "bug" => (new InvalidOperationException(Secret), RpcStatusCode.Internal),
            "argument" => (new ArgumentException(Secret), RpcStatusCode.InvalidArgument),
            "timeout" => (new TimeoutException(Secret), RpcStatusCode.DeadlineExceeded),
            _ => ((Exception)new HttpRequestException(Secret), RpcStatusCode.Unavailable),
        };
        var model = new ScriptedModel((_, _) => cause == "content"
            ? [new(ChatRole.Assistant, [new ErrorContent(exception.Message) { RawRepresentation = exception }])]
            : throw exception);
        await using var host = await StartAsync(
            rpc => rpc.AddChatClient("small", _ => model).AddEmbeddingGenerator("vectors", _ => new FailingGenerator(exception)), isDetailed);
        var generator = host.Caller.Services.GetRequiredService<IEmbeddingGenerator<string, Embedding<float>>>();

        await AssertFailsAsync(() => host.Client.GetResponseAsync("Hi"), status, isDetailed);
        await AssertFailsAsync(() => host.Client.GetStreamingResponseAsync("Hi").ToChatResponseAsync(), status, isDetailed);
        await AssertFailsAsync(() => generator.GenerateAsync(["a", "b"]), status, isDetailed);
    }

    [Theory]
    [InlineData(400, RpcStatusCode.InvalidArgument)]
    [InlineData(404, RpcStatusCode.FailedPrecondition)]
    public async Task Provider_AnswersWithAnError_TheCallerGetsOnlyTheStatus(int http, RpcStatusCode status)
    {
        await using var server = new ModelServer { Answer = (_, _) => new(http, "application/json", [$$"""{"detail":"{{Secret}}"}"""]) };
        var model = Clients.OpenAI(server.Address).GetChatClient("tiny").AsIChatClient();
        await using var host = await StartAsync(rpc => rpc.AddChatClient("small", _ => model), isDetailed: false);

        await AssertFailsAsync(() => host.Client.GetResponseAsync("Hi"), status, isDetailed: false);
        await AssertFailsAsync(() => host.Client.GetStreamingResponseAsync("Hi").ToChatResponseAsync(), status, isDetailed: false);
    }

    [Fact]
    [System.Diagnostics.CodeAnalysis.Experimental("OPENAI001")]
    public async Task Provider_SendsAnErrorInItsStream_NoUpdateHasTheText()
    {
        const string Error = $$"""{"type":"error","sequence_number":0,"code":"server_error","message":"{{Secret}}","param":null}""";
        await using var server = new ModelServer { Answer = static (_, _) => new(200, "text/event-stream", [$"event: error\ndata: {Error}\n\n"]) };
        var model = Clients.OpenAI(server.Address).GetResponsesClient().AsIChatClient("tiny");
        await using var host = await StartAsync(rpc => rpc.AddChatClient("small", _ => model), isDetailed: false);

        await AssertFailsAsync(
            async () =>
            {
                await foreach (var update in host.Client.GetStreamingResponseAsync("Hi"))
                {
                    Assert.Empty(update.Contents.OfType<ErrorContent>());
                }
            },
            RpcStatusCode.Unavailable,
            isDetailed: false);
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (formatter(state, exception).Contains(Secret, StringComparison.Ordinal))
        {
            _isLogged = true;
        }
    }

    void IDisposable.Dispose()
    {
    }

    private Task<ModelHost> StartAsync(Action<IRpcNetBuilder> serve, bool isDetailed) => ModelHost.StartAsync(
        rpc =>
        {
            rpc.Services.AddSingleton<ILoggerProvider>(this).AddRpcNet(o => o.Server.EnableDetailedErrors = isDetailed);
            serve(rpc);
        },
        static (services, target) =>
        {
            services.AddRpcChatClient(target).Configure(static o => o.Retries.MaxAttempts = 1);
            services.AddRpcEmbeddingGenerator(target).Configure(static o => o.Retries.MaxAttempts = 1);
        });

    private async Task AssertFailsAsync(Func<Task> call, RpcStatusCode status, bool isDetailed)
    {
        _isLogged = false;
        var fault = await Assert.ThrowsAsync<RpcFaultException>(call);
        Assert.Equal((status, isDetailed, true), (fault.Status, fault.ToString().Contains(Secret, StringComparison.Ordinal), _isLogged));
    }

    private sealed class FailingGenerator(Exception exception) : IEmbeddingGenerator<string, Embedding<float>>
    {
        public Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
            IEnumerable<string> values, EmbeddingGenerationOptions? options, CancellationToken cancellationToken) => throw exception;

        public object? GetService(Type serviceType, object? serviceKey) => null;

        public void Dispose()
        {
        }
    }
}
