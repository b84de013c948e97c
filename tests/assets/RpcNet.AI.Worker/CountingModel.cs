using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace RpcNet.AI.Worker;

/// <summary>
/// A model that counts: to "5" it answers "1 2 3 4 5 ", a number at a time. An answer that was begun is continued, as a model of text would.
/// </summary>
public sealed class CountingModel(string node, TimeProvider time) : IChatClient
{
    private int _running;
    private int _cancelled;

    public string Node => node;

    /// <summary>How long a number takes.</summary>
    public TimeSpan Pace { get; init; } = TimeSpan.FromMilliseconds(50);

    public int Running => Volatile.Read(ref _running);

    public int Cancelled => Volatile.Read(ref _cancelled);

    public List<(List<ChatMessage> Messages, ChatOptions? Options)> Calls { get; } = [];

    public bool IsDisposed { get; private set; }

    public static string CountTo(int last) => string.Concat(Enumerable.Range(1, last).Select(static i => $"{i} "));

    public Task<ChatResponse> GetResponseAsync(IEnumerable<ChatMessage> messages, ChatOptions? options, CancellationToken cancellationToken) =>
        GetStreamingResponseAsync(messages, options, cancellationToken).ToChatResponseAsync(cancellationToken);

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var all = messages.ToList();
        lock (Calls)
        {
            Calls.Add((all, options));
        }

        var id = Guid.NewGuid().ToString("N");
        var last = int.Parse(all.Last(static m => m.Role == ChatRole.User).Text);
        if (last > 100_000)
        {
            throw new ArgumentException($"The prompt has {last} tokens, but the context has 100000.");
        }

        var begun = all[^1].Role == ChatRole.Assistant ? all[^1].Text.Count(static c => c == ' ') : 0;
        Interlocked.Increment(ref _running);
        try
        {
            for (var i = begun + 1; i <= last; i++)
            {
                if (Pace > TimeSpan.Zero)
                {
                    await Task.Delay(Pace, time, cancellationToken);
                }

                yield return new ChatResponseUpdate(ChatRole.Assistant, $"{i} ") { ResponseId = id, MessageId = id, ModelId = node };
            }

            yield return new ChatResponseUpdate(ChatRole.Assistant, [new UsageContent(new UsageDetails { OutputTokenCount = last })])
            {
                ResponseId = id,
                MessageId = id,
                ModelId = node,
                FinishReason = ChatFinishReason.Stop,
            };
        }
        finally
        {
            Interlocked.Decrement(ref _running);
            if (cancellationToken.IsCancellationRequested)
            {
                Interlocked.Increment(ref _cancelled);
            }
        }
    }

    public object? GetService(Type serviceType, object? serviceKey) => null;

    public void Dispose() => IsDisposed = true;
}
