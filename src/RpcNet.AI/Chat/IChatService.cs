using Nerdbank.MessagePack;

namespace RpcNet.AI.Chat;

/// <summary>A worker's chat models.</summary>
[RpcService("ai.v1.Chat")]
internal interface IChatService
{
    /// <summary>Generates an answer.</summary>
    /// <param name="call">The messages and options. If the stream continues after the loss of a worker, it has the answer so far.</param>
    /// <param name="receipts">One for each chunk with <see cref="ChatChunk.RunsTool"/>.</param>
    /// <param name="received">Unused, but workers of 0.6 expect it.</param>
    /// <param name="cancellationToken">Stops the model.</param>
    [RpcMethod(Idempotent = true)]
    IAsyncEnumerable<ChatChunk> GenerateAsync(ChatCall call, IAsyncEnumerable<bool> receipts, int received, CancellationToken cancellationToken = default);
}

/// <summary>A part of an answer: a whole update, the text of one that's otherwise like the last whole one, or the whole response.</summary>
internal sealed record ChatChunk
{
    [Key(0)]
    public string? Text { get; init; }

    /// <summary>A ChatResponseUpdate as JSON.</summary>
    [Key(1)]
    public byte[]? Update { get; init; }

    /// <summary>A ChatResponse as JSON. Only a call with <see cref="ChatCall.IsWhole"/> gets one.</summary>
    [Key(2)]
    public byte[]? Response { get; init; }

    /// <summary>Whether the update calls a function that the worker may run. It waits for the caller's receipt first.</summary>
    [Key(3)]
    public bool RunsTool { get; init; }

    /// <summary>With <see cref="Text"/>: the update's time, if it isn't that of the last whole one.</summary>
    [Key(4)]
    public DateTimeOffset? CreatedAt { get; init; }
}

/// <summary>A function that the model can ask the caller to run.</summary>
internal sealed record ChatFunction
{
    [Key(0)]
    public required string Name { get; init; }

    [Key(1)]
    public required string Description { get; init; }

    /// <summary>The JSON schema of the arguments.</summary>
    [Key(2)]
    public required string Schema { get; init; }

    /// <summary>The JSON schema of the result, or null.</summary>
    [Key(3)]
    public string? ReturnSchema { get; init; }

    /// <summary>The additional properties as JSON, or null.</summary>
    [Key(4)]
    public byte[]? Properties { get; init; }

    /// <summary>Whether their dictionary finds a key in any case. OpenAI's client looks for "strict", and Anthropic's for "Strict".</summary>
    [Key(5)]
    public bool PropertiesIgnoreCase { get; init; }
}
