using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Servers;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests;

/// <summary>The main cases with llama.cpp and Ollama, in the nightly run.</summary>
/// <remarks>
/// Tested with build 9222 of llama.cpp and Ollama 0.24. Ollama continues a text if the model's template leaves the last message open. Its
/// OpenAI API ignores the OpenAI client's MaxOutputTokens, so such answers are repeated.
/// </remarks>
[Tier(Tier.Nightly)]
public sealed class RealServerTests
{
    private const string Whole = $"^{AlphabetModel.Pattern}$";

    [Theory]
    [InlineData("llama.cpp", Api.OpenAI, true)]
    [InlineData("llama.cpp", Api.OpenAI, false)]
    [InlineData("ollama", Api.Ollama, true)]
    [InlineData("ollama", Api.Ollama, false)]
    [InlineData("ollama", Api.OpenAI, true)]
    public async Task Answers_WorkerKilledAfterTenUpdates_AreWholeOrAborted(string name, Api api, bool continues)
    {
        await using var server = await (name == "ollama" ? RealServer.StartOllamaAsync(continues) : RealServer.StartLlamaCppAsync(continues ? [] : ["--no-prefill-assistant"]));
        var doomed = new Interruption(Clients.Chat(api, server.Address));
        await using var fleet = await Fleet.StartAsync(doomed);
        var sampled = Read(new() { Temperature = 1 });
        var greedy = Read(new() { Temperature = 0 });

        // Ollama ignores the limit that OpenAI's client sends.
        var hasLimit = (name, api) != ("ollama", Api.OpenAI);
        var limited = Read(new() { Temperature = continues && hasLimit ? 1 : 0, MaxOutputTokens = 12 });
        var json = Read(new() { Temperature = 0, ResponseFormat = ChatResponseFormat.ForJsonSchema<Letters>() });
        var whole = fleet.Chat.GetResponseAsync("Hi", Interruption.After(10, new() { Temperature = 1 }));
        await Eventually.True(() => doomed.Stopped == 5 && new[] { sampled, greedy, limited, json }.All(static a => a.Count == 10));
        await fleet.AddAsync(builder => builder.AddChatClient("tiny", _ => Clients.Chat(api, server.Address)));
        fleet.KillFirst();

        Assert.Matches(Whole, (await whole).Text);
        await Task.WhenAll(greedy.Reading, limited.Reading, json.Reading);
        Assert.Matches(Whole, greedy.Response.Text);
        Assert.Equal(hasLimit ? ("ABCDEFGHI", ChatFinishReason.Length) : (greedy.Response.Text[3..], ChatFinishReason.Stop), (limited.Response.Text[3..], limited.Response.FinishReason));
        using var direct = Clients.Chat(api, server.Address);
        var format = new ChatOptions { Temperature = 0, ResponseFormat = ChatResponseFormat.ForJsonSchema<Letters>() };
        Assert.Equal((await direct.GetStreamingResponseAsync("Hi", format).ToChatResponseAsync()).Text, json.Response.Text);

        // One in 640 sampled answers begins as the first one did.
        if (await Record.ExceptionAsync(() => sampled.Reading) is { } error)
        {
            Assert.False(continues, error.Message);
            Assert.Equal(RpcStatusCode.Aborted, Assert.IsType<RpcFaultException>(error).Status);
        }
        else
        {
            Assert.Matches(Whole, sampled.Response.Text);
        }

        Answer Read(ChatOptions options) => Answer.Read(fleet.Chat, "Hi", TimeProvider.System, Interruption.After(10, options));
    }

    [Fact]
    public async Task Answers_OneWorkersServerKilledUnderLoad_AreWhole()
    {
        await using var doomed = await RealServer.StartLlamaCppAsync();
        await using var healthy = await RealServer.StartLlamaCppAsync();
        await using var fleet = await Fleet.StartAsync(Clients.Chat(Api.OpenAI, doomed.Address), Clients.Chat(Api.OpenAI, healthy.Address));
        var answers = Enumerable.Range(0, 80).Select(i => Answer.Read(fleet.Chat, $"{i}", TimeProvider.System)).ToList();
        await Eventually.True(() => answers.Count(static a => a.Count > 5) >= 8);
        await doomed.KillAsync();

        await Task.WhenAll(answers.Select(static a => a.Reading));
        Assert.All(answers, static a => Assert.Matches(Whole, a.Response.Text));
    }

    [Fact]
    public async Task Prompt_LongerThanTheContext_FailsWithTheServersReason()
    {
        await using var server = await RealServer.StartLlamaCppAsync();
        await using var host = await ModelHost.StartWithDetailsAsync(Clients.Chat(Api.OpenAI, server.Address));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => host.Client.GetResponseAsync(new string('x', 600)));
        Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
        Assert.Contains("exceeds the available context size", fault.Message);
    }

    [Fact]
    public async Task Text_TooLongToEmbed_FailsOnlyItsCaller()
    {
        await using var server = await RealServer.StartLlamaCppAsync("--embeddings", "--pooling", "mean");
        await using var fleet = await Fleet.StartAsync();
        await fleet.AddAsync(builder => ModelHost.WithDetails(builder).AddEmbeddingGenerator(
            "tiny", _ => Clients.Embeddings(Api.OpenAI, server.Address), static o => o.MaxWait = TimeSpan.FromMilliseconds(500)));
        var calls = Enumerable.Range(0, 40).Select(i => fleet.Embeddings.GenerateAsync([new string('x', i == 7 ? 600 : 5)])).ToList();

        Assert.Contains("too large", (await Assert.ThrowsAsync<RpcFaultException>(() => calls[7])).Message);
        calls.RemoveAt(7);
        Assert.All(await Task.WhenAll(calls), static r => Assert.Equal((320, 6), (r[0].Dimensions, r.Usage!.InputTokenCount)));
    }

    private sealed record Letters(string T);
}
