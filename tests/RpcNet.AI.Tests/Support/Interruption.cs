using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Tests.Support;

/// <summary>Stops each answer after the number of updates in its options, until the worker is killed.</summary>
internal sealed class Interruption(IChatClient model) : DelegatingChatClient(model)
{
    private const string Key = "interrupt";

    private int _stopped;

    public int Stopped => Volatile.Read(ref _stopped);

    public static ChatOptions After(int updates, ChatOptions options)
    {
        (options.AdditionalProperties ??= [])[Key] = updates;
        return options;
    }

    public override async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var updates = base.GetStreamingResponseAsync(messages, options, cancellationToken).GetAsyncEnumerator(cancellationToken);
        for (var left = (int)options!.AdditionalProperties![Key]!; left > 0 && await updates.MoveNextAsync(); left--)
        {
            yield return updates.Current;
        }

        Interlocked.Increment(ref _stopped);
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
