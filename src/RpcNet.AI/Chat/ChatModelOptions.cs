using Microsoft.Extensions.AI;

namespace RpcNet.AI;

/// <summary>How a worker serves a chat model.</summary>
public sealed class ChatModelOptions
{
    private static readonly Func<IReadOnlyList<ChatMessage>, ChatMessage, IReadOnlyList<ChatMessage>?> s_append = static (messages, answer) =>
        answer.Contents.All(static c => c is TextContent or TextReasoningContent) ? [.. messages, answer] : null;

    /// <summary>
    /// Whether the model gives the same answer to the same messages and options on every worker, for example with temperature 0 and equal hardware. If a worker
    /// is lost, the next one then generates the answer again and sends what the caller doesn't have.
    /// </summary>
    /// <value>Default false: the next worker first tries to continue the text, see <see cref="Continue"/>.</value>
    public bool IsDeterministic { get; set; }

    /// <summary>
    /// How many answers the model generates at once. Further calls go to other workers or wait. Set it for a model that runs on the worker itself.
    /// </summary>
    /// <value>At least 1; default null: no limit.</value>
    public int? MaxConcurrency { get; set; }

    /// <summary>The most calls that wait for <see cref="MaxConcurrency"/>. Further ones fail with ResourceExhausted if all other workers are busy too.</summary>
    /// <value>At least 0; default 100.</value>
    public int MaxWaiting { get; set; } = 100;

    /// <summary>
    /// Creates the messages that ask the model to continue an answer whose worker was lost. It gets the messages of the call and the answer so far, and returns
    /// null if the model can't continue. The call then fails with Aborted. By setting it, you state that the model continues after these messages. It isn't
    /// used for JSON, which is always generated again.
    /// </summary>
    /// <value>
    /// Default: the messages, followed by the answer so far as the assistant's last message. The worker uses that only after a test has shown that the
    /// model continues such a message.
    /// </value>
    public Func<IReadOnlyList<ChatMessage>, ChatMessage, IReadOnlyList<ChatMessage>?> Continue { get; set; } = s_append;

    internal bool HasOwnContinue => Continue != s_append;

    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxConcurrency ?? 1, 1, nameof(MaxConcurrency));
        ArgumentOutOfRangeException.ThrowIfNegative(MaxWaiting);
        ArgumentNullException.ThrowIfNull(Continue);
    }
}
