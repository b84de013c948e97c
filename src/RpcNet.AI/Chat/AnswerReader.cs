using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.AI;
using RpcNet.AI.Failures;
using RpcNet.AI.Json;
using RpcNet.Client;
using RpcNet.Client.Internal;

namespace RpcNet.AI.Chat;

/// <summary>Reads one answer at the caller, from as many workers as it takes.</summary>
/// <param name="workers">The workers.</param>
/// <param name="call">The request.</param>
/// <param name="options">They have the key by which the worker is chosen.</param>
internal sealed class AnswerReader(RpcChannel workers, ChatCall call, RpcCallOptions options) : IRetryAdvisor
{
    /// <summary>Each attempt reads it, but only the last one gets receipts: no attempt follows the first receipt.</summary>
    private readonly Channel<bool> _receipts = Channel.CreateUnbounded<bool>();

    /// <summary>The updates of the current attempt, if the caller waits for the whole answer.</summary>
    private readonly List<ChatResponseUpdate> _unseen = [];
    private ChatResponse? _response;
    private int _progress;
    private volatile bool _toolMayHaveRun;

    public bool IsCommitted => _toolMayHaveRun;

    public async Task<ChatResponse> ReadWholeAsync(CancellationToken cancellationToken)
    {
        await foreach (var update in ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            _unseen.Add(update);
        }

        return _response ?? _unseen.ToChatResponse();
    }

    public async IAsyncEnumerable<ChatResponseUpdate> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reader = new ChatChunkReader();
        var chunks = workers.CreateAdvisedClient<IChatService>(this, options)
            .GenerateAsync(call, _receipts.Reader.ReadAllAsync(CancellationToken.None), received: 0, cancellationToken)
            .GetAsyncEnumerator(CancellationToken.None);
        await using var disposal = chunks.ConfigureAwait(false);
        while (await MoveNextAsync(chunks).ConfigureAwait(false))
        {
            var chunk = chunks.Current;
            if (chunk.Response is { } response)
            {
                _response = AIJson.Read<ChatResponse>(response);
                _toolMayHaveRun |= _response.Messages.Any(m => m.Contents.Any(MayRunOnWorker));
                continue;
            }

            var update = reader.Read(chunk);
            call.Received?.Add(update);
            _toolMayHaveRun |= chunk.RunsTool || (chunk.Update is not null && update.Contents.Any(MayRunOnWorker));
            if (chunk.RunsTool)
            {
                _receipts.Writer.TryWrite(true);
            }

            yield return update;
        }
    }

    public bool TakeProgress()
    {
        (var before, _progress) = (_progress, call.Received?.Progress ?? 0);
        return _progress > before;
    }

    public RetryDecision Decide(RpcFaultException fault, in RetryState state, TimeSpan? remaining)
    {
        // The caller has seen none of it, so the next worker starts again.
        _unseen.Clear();
        _response = null;
        return ModelRetries.Instance.Decide(fault, state, remaining);
    }

    private bool MayRunOnWorker(AIContent content) => WorkerTools.MayRun(content, call.Functions);

    private async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<ChatChunk> chunks)
    {
        try
        {
            return await chunks.MoveNextAsync().ConfigureAwait(false);
        }
        catch (RpcFaultException fault) when (_toolMayHaveRun && fault.Status is RpcStatusCode.Unavailable or RpcStatusCode.ResourceExhausted)
        {
            // These statuses would invite the caller to send the messages again.
            throw WorkerTools.Abort(fault);
        }
    }
}
