using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Failures;
using RpcNet.AI.Models;
using RpcNet.Batching;

namespace RpcNet.AI.Embeddings;

using TextCall = RpcBatchCall<(string Text, EmbeddingCall Call), EmbeddedText>;

/// <summary>An embedding model that this process serves. Texts of different callers are computed together.</summary>
internal sealed class EmbeddingModel : IServedModel, IAsyncDisposable
{
    private readonly IEmbeddingGenerator<string, Embedding<float>> _generator;
    private readonly ModelRunner _runner;
    private readonly RpcBatcher<(string Text, EmbeddingCall Call), EmbeddedText> _batcher;
    private readonly int _maxQueue;

    public EmbeddingModel(
        string name, IEmbeddingGenerator<string, Embedding<float>> generator, RpcBatchOptions options, ILogger logger, TimeProvider time)
    {
        Name = name;
        _generator = generator;
        _runner = ModelRunner.Create(name, generator, logger, time);
        _batcher = RpcBatcher<(string, EmbeddingCall), EmbeddedText>.ForCalls(RunAsync, options, time);
        _maxQueue = options.MaxQueue;
    }

    public string Name { get; }

    /// <summary>Adds the texts in parts, because even an idle model would refuse more texts than its queue holds.</summary>
    public async Task<EmbeddedText[]> GenerateAsync(EmbeddingCall call, CancellationToken cancellationToken)
    {
        List<EmbeddedText> embedded = [];
        foreach (var part in call.Texts.Select(text => (text, call)).Chunk(_maxQueue))
        {
            embedded.AddRange(await _batcher.InvokeAllAsync(part, cancellationToken).ConfigureAwait(false));
        }

        return [.. embedded];
    }

    public async ValueTask DisposeAsync()
    {
        await _batcher.DisposeAsync().ConfigureAwait(false);
        _generator.Dispose();
    }

    private async ValueTask RunAsync(IReadOnlyList<TextCall> calls, CancellationToken cancellationToken)
    {
        foreach (var group in calls.GroupBy(static c => c.Request.Call.Options))
        {
            await RunAsync([.. group], isServerSound: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <param name="calls">Texts with the same options.</param>
    /// <param name="isServerSound">Whether the model is known to work, so that only a text can be the cause of a failure.</param>
    /// <param name="cancellationToken">Stops the model.</param>
    private async Task RunAsync(TextCall[] calls, bool isServerSound, CancellationToken cancellationToken)
    {
        RpcFaultException? fault;
        try
        {
            string[] texts = [.. calls.Select(static c => c.Request.Text)];
            var results = EmbeddedText.Split(await EmbedAsync(texts, calls, cancellationToken).ConfigureAwait(false), texts);
            for (var i = 0; i < calls.Length; i++)
            {
                calls[i].SetResult(results[i]);
            }

            return;
        }
        catch (ModelException failure)
        {
            var mayBeOneCaller = IsShared(calls) && failure.MayBeTheRequest
                && (isServerSound || failure.Status == RpcStatusCode.InvalidArgument || await IsSoundAsync(calls, cancellationToken).ConfigureAwait(false));
            fault = mayBeOneCaller ? null : _runner.Report(failure);
        }
        catch (RpcFaultException own)
        {
            fault = own.Status == RpcStatusCode.InvalidArgument && IsShared(calls) ? null : own;
        }

        if (fault is null)
        {
            // One of the texts is wrong, and the callers of the others shouldn't pay for it.
            var callers = calls.GroupBy(static c => c.Request.Call, ReferenceEqualityComparer.Instance).ToArray();
            foreach (var half in callers.Chunk((callers.Length + 1) / 2))
            {
                await RunAsync([.. half.SelectMany(static texts => texts)], isServerSound: true, cancellationToken).ConfigureAwait(false);
            }

            return;
        }

        foreach (var call in calls)
        {
            call.SetException(fault);
        }
    }

    private static bool IsShared(TextCall[] calls) => calls.Any(c => !ReferenceEquals(c.Request.Call, calls[0].Request.Call));

    /// <summary>Whether the model can embed a harmless text. A server that fails anyway isn't asked again for each caller.</summary>
    private async Task<bool> IsSoundAsync(TextCall[] calls, CancellationToken cancellationToken)
    {
        try
        {
            await EmbedAsync(["test"], calls, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is ModelException or RpcFaultException)
        {
            return false;
        }
    }

    private async Task<GeneratedEmbeddings<Embedding<float>>> EmbedAsync(string[] texts, TextCall[] calls, CancellationToken cancellationToken)
    {
        var options = calls[0].Request.Call.ReadOptions();
        var embeddings = await _runner.RunAsync(token => _generator.GenerateAsync(texts, options, token), Interrupt.AtPause, cancellationToken).ConfigureAwait(false);
        return embeddings.Count == texts.Length
            ? embeddings
            : throw new ModelException(RpcStatusCode.Internal, Remedy.None, $"It returned {embeddings.Count} vectors for {texts.Length} texts.")
            {
                HasOwnMessage = true,
            };
    }
}
