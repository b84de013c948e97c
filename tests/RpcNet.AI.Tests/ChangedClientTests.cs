using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using OllamaSharp;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests;

/// <summary>A model's client or its middleware hides what the worker looks for.</summary>
public sealed class ChangedClientTests
{
    private readonly Warnings _warnings = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Responses_ThatHttpClientDoesNotReport_CauseOneWarning(bool reports)
    {
        await using var server = new ModelServer();
        var handler = new SocketsHttpHandler { UseProxy = false };
        if (!reports)
        {
            handler.ActivityHeadersPropagator = null;
        }

        using var http = new HttpClient(handler) { BaseAddress = server.Address };
        await using var host = await StartAsync(new OllamaApiClient(http, "tiny"));

        Assert.Matches(TinyModel.TextPattern, (await host.Client.GetResponseAsync("Hello")).Text);
        Assert.Matches(TinyModel.TextPattern, await StreamAsync(host));
        Assert.Equal(reports ? 0 : 1, _warnings.Count(5006));
    }

    [Fact]
    public async Task Middleware_ThatKeepsOnlyTheText_CausesOneWarning()
    {
        await using var server = new ModelServer();
        await using var host = await StartAsync(Rewrite(server, static u => new ChatResponseUpdate(u.Role, u.Text)));

        Assert.Matches(TinyModel.TextPattern, await StreamAsync(host));
        Assert.Matches(TinyModel.TextPattern, await StreamAsync(host));
        Assert.Equal(1, _warnings.Count(5007));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(Api.OpenAI)]
    [InlineData(Api.Anthropic)]
    [InlineData(Api.Ollama)]
    public async Task CutAnswer_BehindFunctions_Fails(Api api)
    {
        await using var server = new ModelServer();
        await AssertCutFailsAsync(server, new FunctionInvokingChatClient(Clients.Chat(api, server.Address)));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public Task Updates_WithoutRawRepresentation_ShowACut() => new ChangedLibraries()
        .DisableSetter(typeof(ChatResponseUpdate), nameof(ChatResponseUpdate.RawRepresentation))
        .RunAsync($"*.{nameof(CutAnswer_BehindFunctions_Fails)}");

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Updates_OfRenamedTypes_ShowACut()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().Rename("OllamaSharp", "OllamaSharp.Models.Chat").Rename("OllamaSharp", "ResponseStream")
                .RunAsync($"*.{nameof(Updates_OfRenamedTypes_ShowACut)}");
            return;
        }

        await using var server = new ModelServer();
        await AssertCutFailsAsync(server, Rewrite(server, static update => update));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Middleware_WithoutInnerClient_WorksWithAWarning()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().ChangeLiteral("RpcNet.AI", "InnerClient")
                .RunAsync($"*.{nameof(Middleware_WithoutInnerClient_WorksWithAWarning)}");
            return;
        }

        await using var server = new ModelServer();
        await AssertCutFailsAsync(server, new LoggingChatClient(Clients.Chat(Api.Ollama, server.Address), NullLogger.Instance));
        Assert.Equal(1, _warnings.Count(5005));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public Task Error_UnderAnotherKey_FailsTheAnswer() =>
        new ChangedLibraries().ChangeLiteral("Microsoft.Extensions.AI.OpenAI", "Error").RunAsync("*.ResponsesApiTests.*");

    private static IChatClient Rewrite(ModelServer server, Func<ChatResponseUpdate, ChatResponseUpdate> change) =>
        Clients.Chat(Api.Ollama, server.Address).AsBuilder()
            .Use(null, (messages, options, inner, token) => inner.GetStreamingResponseAsync(messages, options, token).Select(change))
            .Build();

    private static async Task<string> StreamAsync(ModelHost host) =>
        (await host.Client.GetStreamingResponseAsync("Hello").ToChatResponseAsync()).Text;

    private async Task AssertCutFailsAsync(ModelServer server, IChatClient client)
    {
        await using var host = await StartAsync(client);
        Assert.Matches($"^{TinyModel.TextPattern}$", await StreamAsync(host));

        server.Change = static (_, reply) => reply with { Parts = [.. reply.Parts.Take(reply.Parts.Count / 2)] };

        await Assert.ThrowsAsync<RpcFaultException>(() => StreamAsync(host));
        Assert.Equal(0, _warnings.Count(5007));
    }

    private Task<ModelHost> StartAsync(IChatClient client) => ModelHost.StartAsync(
        builder => builder.AddChatClient("small", _ => client).Services.AddSingleton<ILoggerProvider>(_warnings),
        static (services, target) => services.AddRpcChatClient(target));
}
