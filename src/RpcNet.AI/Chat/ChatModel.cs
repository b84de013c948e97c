using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Failures;
using RpcNet.AI.Json;
using RpcNet.AI.Models;
using RpcNet.Server.Internal;

namespace RpcNet.AI.Chat;

/// <summary>A chat model that this process serves.</summary>
internal sealed class ChatModel(string name, IChatClient client, ChatModelOptions options, ILogger logger, TimeProvider time) : IServedModel, IDisposable
{
    private readonly ModelRunner _runner = ModelRunner.Create(name, client, logger, time);
    private readonly bool _invokesFunctions = Providers.InvokesFunctions(client);
    private volatile bool _hasTimedOut;

    public string Name => name;

    public SlotQueue? Slots { get; } = options.MaxConcurrency is { } slots ? new($"The model '{name}'", slots, options.MaxWaiting) : null;

    /// <summary>Generates an answer, or the rest of one.</summary>
    public async IAsyncEnumerable<ChatChunk> GenerateAsync(ChatCall call, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var received = call.Answer is { } json ? AIJson.Read<ChatResponseUpdate>(json) : null;
        if (received?.Contents.Any(c => WorkerTools.MayRun(c, call.Functions)) == true)
        {
            throw WorkerTools.Abort();
        }

        var request = new ModelRequest(client, _runner, call.ReadMessages(), call.ReadOptions(), cancellationToken);
        var chunks = ChunksAsync(call, request, received).GetAsyncEnumerator(cancellationToken);
        await using var disposal = chunks.ConfigureAwait(false);
        while (true)
        {
            try
            {
                if (!await chunks.MoveNextAsync().ConfigureAwait(false))
                {
                    yield break;
                }
            }
            catch (ModelException failure)
            {
                throw _runner.Report(failure);
            }
            catch (ArgumentException e)
            {
                // An update has no JSON form.
                throw _runner.Report(new ModelException(RpcStatusCode.Internal, Remedy.None, e.Message, e));
            }

            yield return chunks.Current;
        }
    }

    public void Dispose() => client.Dispose();

    private async IAsyncEnumerable<ChatChunk> ChunksAsync(ChatCall call, ModelRequest request, ChatResponseUpdate? received)
    {
        if (call.IsWhole && await TryGetResponseAsync(request).ConfigureAwait(false) is { } response)
        {
            yield return new ChatChunk { Response = AIJson.Write(response) };
            yield break;
        }

        var writer = new ChatChunkWriter();
        var updates = received is null ? request.StreamAsync() : new AnswerResumption(request, received, options, name, logger).RunAsync();
        await foreach (var update in updates.ConfigureAwait(false))
        {
            var chunk = writer.Write(update);
            var runsTool = !_runner.IsPlain && update.Contents.Any(c => c is FunctionCallContent && (_invokesFunctions || WorkerTools.MayRun(c, call.Functions)));
            yield return runsTool ? chunk with { RunsTool = true } : chunk;
        }
    }

    /// <summary>Returns null if the answer has to be streamed: other clients may run functions, and only a stream shows those before they run.</summary>
    private async Task<ChatResponse?> TryGetResponseAsync(ModelRequest request)
    {
        try
        {
            return _runner.IsPlain && !_hasTimedOut ? await request.GetResponseAsync().ConfigureAwait(false) : null;
        }
        catch (ModelException e) when (e is { Status: RpcStatusCode.DeadlineExceeded } or { InnerException: ArgumentException, Response: null })
        {
            // The client doesn't wait for a long answer, or refuses to ask for one. A stream has no such limit.
            _hasTimedOut |= e.Status == RpcStatusCode.DeadlineExceeded;
            return null;
        }
    }
}
