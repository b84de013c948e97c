using System.Text;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Models;
using RpcNet.Batching;

namespace RpcNet.AI.Embeddings;

using TextCall = RpcBatchCall<(string Text, string? Options), Embedding<float>>;

/// <summary>An embedding model that this process serves. Texts of different callers are computed together.</summary>
internal sealed class EmbeddingModel : IServedModel, IAsyncDisposable
{
    private readonly IEmbeddingGenerator<string, Embedding<float>> _generator;
    private readonly ILogger _logger;
    private readonly RpcBatcher<(string Text, string? Options), Embedding<float>> _batcher;

    public EmbeddingModel(
        string name, IEmbeddingGenerator<string, Embedding<float>> generator, RpcBatchOptions options, ILogger logger, TimeProvider time)
    {
        Name = name;
        _generator = generator;
        _logger = logger;
        _batcher = RpcBatcher<(string, string?), Embedding<float>>.ForCalls(RunAsync, options, time);
    }

    public string Name { get; }

    public async Task<Embedding<float>[]> GenerateAsync(string[] texts, string? options, CancellationToken cancellationToken)
    {
        // If one text fails, nobody needs the others.
        using var rest = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var embeddings = texts.Select(text => _batcher.InvokeAsync((text, options), rest.Token)).ToArray();
        try
        {
            foreach (var embedding in embeddings)
            {
                await embedding.ConfigureAwait(false);
            }
        }
        catch
        {
            await rest.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(embeddings)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        return await Task.WhenAll(embeddings).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _batcher.DisposeAsync().ConfigureAwait(false);
        _generator.Dispose();
    }

    private async ValueTask RunAsync(IReadOnlyList<TextCall> calls, CancellationToken cancellationToken)
    {
        foreach (var group in calls.GroupBy(static c => c.Request.Options))
        {
            await RunAsync([.. group], group.Key, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task RunAsync(TextCall[] calls, string? options, CancellationToken cancellationToken)
    {
        RpcFaultException fault;
        try
        {
            var embeddings = await _generator.GenerateAsync(calls.Select(static c => c.Request.Text), Read(options), cancellationToken).ConfigureAwait(false);
            if (embeddings.Count != calls.Length)
            {
                throw new InvalidOperationException($"It returned {embeddings.Count} vectors for {calls.Length} texts.");
            }

            for (var i = 0; i < calls.Length; i++)
            {
                calls[i].SetResult(embeddings[i]);
            }

            return;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            fault = e as RpcFaultException ?? ModelFaults.Translate(e, Name, _logger);
        }

        if (fault.Status == RpcStatusCode.InvalidArgument && calls.Length > 1)
        {
            // One of the texts is wrong, and the callers of the others shouldn't pay for it.
            var half = calls.Length / 2;
            await RunAsync(calls[..half], options, cancellationToken).ConfigureAwait(false);
            await RunAsync(calls[half..], options, cancellationToken).ConfigureAwait(false);
            return;
        }

        foreach (var call in calls)
        {
            call.SetException(fault);
        }
    }

    private static EmbeddingGenerationOptions? Read(string? json)
    {
        if (json is null)
        {
            return null;
        }

        var options = AIJson.Read<EmbeddingGenerationOptions>(Encoding.UTF8.GetBytes(json));
        AIJson.Unwrap(options.AdditionalProperties);
        return options;
    }
}
