using System.Collections.Concurrent;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;

namespace RpcNet.AI.Tests;

/// <summary>Embeddings of workers.</summary>
public sealed class EmbeddingTests
{
    [Fact]
    public async Task Texts_MoreThanACallTakes_KeepTheirOrder()
    {
        var generator = new LengthGenerator();
        await using var host = await StartAsync(generator);
        var texts = Enumerable.Range(1, 200).Select(static i => new string('x', i)).ToList();

        var embeddings = await Client(host).GenerateAsync(texts, new EmbeddingGenerationOptions { Dimensions = 3 });

        Assert.Equal(Enumerable.Range(1, 200).Select(static i => (float)i), embeddings.Select(static e => e.Vector.Span[0]));
        Assert.All(embeddings, static e => Assert.Equal((3, "length"), (e.Vector.Length, e.ModelId)));
        Assert.Empty(await Client(host).GenerateAsync([]));
    }

    [Fact]
    public async Task Texts_MoreThanTheQueueOfAnIdleModelHolds_AreComputed()
    {
        await using var host = await ModelHost.StartAsync(
            static builder => builder.AddEmbeddingGenerator("minilm", static _ => new LengthGenerator(), static o => o.MaxQueue = 8),
            static (services, target) => services.AddRpcEmbeddingGenerator(target));

        var embeddings = await Client(host).GenerateAsync(Enumerable.Range(1, 60).Select(static i => new string('x', i)));

        Assert.Equal(Enumerable.Range(1, 60), embeddings.Select(static e => (int)e.Vector.Span[0]));
    }

    /// <summary>Callers that wait for a busy model share its next batch.</summary>
    [Fact]
    public async Task Texts_OfSeveralCallers_AreComputedTogether()
    {
        var generator = new LengthGenerator { Gate = new TaskCompletionSource() };
        using var queue = new BatchQueue();
        await using var host = await ModelHost.StartAsync(
            builder => builder.AddEmbeddingGenerator("minilm", _ => generator, o => o.Name = queue.Name),
            static (services, target) => services.AddRpcEmbeddingGenerator(target));
        var first = Client(host).GenerateVectorAsync("a");
        await generator.Started.Task;
        var others = Enumerable.Range(2, 8).Select(i => Client(host).GenerateVectorAsync(new string('x', i))).ToList();
        await Eventually.True(() => queue.Length == 8);

        generator.Gate.SetResult();
        await first;
        Assert.Equal(Enumerable.Range(2, 8), (await Task.WhenAll(others)).Select(static v => (int)v.Span[0]));
        Assert.Equal([1, 8], generator.Batches.Select(static batch => batch.Length));
    }

    [Fact]
    public async Task Text_ThatTheModelRefuses_FailsOnlyItsCaller()
    {
        var generator = new LengthGenerator { Gate = new TaskCompletionSource() };
        await using var host = await StartAsync(generator);
        var first = Client(host).GenerateVectorAsync("a");
        await generator.Started.Task;
        var good = Client(host).GenerateAsync(["aa", "aaa", "aaaa"]);
        var bad = Client(host).GenerateAsync(["bb", new string('b', 1001)]);
        generator.Gate.SetResult();

        await first;
        Assert.Equal([2, 3, 4], (await good).Select(static e => (int)e.Vector.Span[0]));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => bad);
        Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
        Assert.StartsWith("The model 'minilm' failed. See the server's log", fault.Message);
    }

    private static IEmbeddingGenerator<string, Embedding<float>> Client(ModelHost host) =>
        host.Caller.Services.GetRequiredService<IEmbeddingGenerator<string, Embedding<float>>>();

    private static Task<ModelHost> StartAsync(LengthGenerator generator) => ModelHost.StartAsync(
        builder => builder.AddEmbeddingGenerator("minilm", _ => generator), static (services, target) => services.AddRpcEmbeddingGenerator(target));

    /// <summary>The first number of a vector is the length of its text.</summary>
    private sealed class LengthGenerator : IEmbeddingGenerator<string, Embedding<float>>
    {
        public TaskCompletionSource? Gate { get; init; }

        public TaskCompletionSource Started { get; } = new();

        public ConcurrentQueue<string[]> Batches { get; } = [];

        public async Task<GeneratedEmbeddings<Embedding<float>>> GenerateAsync(
            IEnumerable<string> values, EmbeddingGenerationOptions? options, CancellationToken cancellationToken)
        {
            string[] texts = [.. values];
            Batches.Enqueue(texts);
            Started.TrySetResult();
            await (Gate?.Task ?? Task.CompletedTask);
            if (texts.FirstOrDefault(static t => t.Length > 1000) is { } text)
            {
                throw new ArgumentException($"The text has {text.Length} letters, and may have 1000.");
            }

            return [.. texts.Select(t => new Embedding<float>(Vector(t.Length, options?.Dimensions ?? 2)) { ModelId = "length" })];
        }

        public object? GetService(Type serviceType, object? serviceKey) => null;

        public void Dispose()
        {
        }

        private static float[] Vector(int length, int dimensions)
        {
            var vector = new float[dimensions];
            vector[0] = length;
            return vector;
        }
    }
}
