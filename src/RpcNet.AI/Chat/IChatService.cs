using Nerdbank.MessagePack;

namespace RpcNet.AI.Chat;

/// <summary>A worker's chat models.</summary>
[RpcService("ai.v1.Chat")]
internal interface IChatService
{
    /// <summary>Generates an answer.</summary>
    /// <param name="call">The messages and options. If the stream continues after the loss of a worker, it has the answer so far.</param>
    /// <param name="received">How many items the caller has.</param>
    /// <param name="cancellationToken">Stops the model.</param>
    IAsyncEnumerable<ChatChunk> GenerateAsync(ChatCall call, [RpcResume] int received = 0, CancellationToken cancellationToken = default);
}

/// <summary>A part of an answer: a whole update, or the text of one that's otherwise like the last whole one.</summary>
internal sealed record ChatChunk
{
    [Key(0)]
    public string? Text { get; init; }

    /// <summary>A ChatResponseUpdate as JSON.</summary>
    [Key(1)]
    public byte[]? Update { get; init; }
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
}
