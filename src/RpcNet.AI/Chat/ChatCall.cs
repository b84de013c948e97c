using System.Text.Json;
using Microsoft.Extensions.AI;
using Nerdbank.MessagePack;
using RpcNet.AI.Json;

namespace RpcNet.AI.Chat;

/// <summary>What a caller asks a model.</summary>
internal sealed record ChatCall
{
    /// <summary>The model's name; null if the worker has only one.</summary>
    [Key(0)]
    public string? Model { get; init; }

    /// <summary>The messages as JSON.</summary>
    [Key(1)]
    public required byte[] Messages { get; init; }

    /// <summary>The ChatOptions as JSON, without tools.</summary>
    [Key(2)]
    public byte[]? Options { get; init; }

    [Key(3)]
    public List<ChatFunction>? Functions { get; init; }

    /// <summary>
    /// The answer so far: a ChatResponseUpdate as JSON. The client reads it from <see cref="Received"/> each time it sends the call.
    /// </summary>
    [Key(4)]
    [System.Diagnostics.CodeAnalysis.SuppressMessage("RpcNet", "RPCNET039", Justification = "The receiver needs only the JSON.")]
    public byte[]? Answer
    {
        get => field ?? Received?.ToJson();
        init;
    }

    /// <summary>Always true. Without it, a worker of 0.6 doesn't report that a model's server asks for a pause.</summary>
    [Key(5)]
    public bool IsCurrent { get; init; }

    /// <summary>Whether the caller doesn't stream.</summary>
    [Key(6)]
    public bool IsWhole { get; init; }

    /// <summary>What the caller has received. Grows during the call. Null if the caller doesn't stream.</summary>
    [System.Runtime.Serialization.IgnoreDataMember]
    internal ReceivedAnswer? Received { get; init; }

    /// <exception cref="ArgumentException">A message or an option has no JSON form.</exception>
    /// <exception cref="NotSupportedException">A tool isn't a function.</exception>
    public static ChatCall Create(string? model, IEnumerable<ChatMessage> messages, ChatOptions? options, bool isWhole)
    {
        return new ChatCall
        {
            Model = options?.ModelId ?? model,
            Messages = AIJson.Write<IList<ChatMessage>>([.. messages]),
            Options = options is null ? null : AIJson.Write(options),
            Functions = options?.Tools is { } tools ? [.. tools.Select(Describe)] : null,
            IsCurrent = true,
            IsWhole = isWhole,
            Received = isWhole ? null : new ReceivedAnswer(),
        };
    }

    public IReadOnlyList<ChatMessage> ReadMessages() => [.. AIJson.Read<IList<ChatMessage>>(Messages)];

    public ChatOptions? ReadOptions()
    {
        if (Options is null)
        {
            return null;
        }

        var options = AIJson.Read<ChatOptions>(Options);
        AIJson.Unwrap(options.AdditionalProperties);

        // It was the name by which the caller knows the model. The worker's client knows its model by itself.
        options.ModelId = null;
        options.Tools = Functions?.ConvertAll<AITool>(static f => new Declaration(f));
        return options;
    }

    private static ChatFunction Describe(AITool tool) => tool is AIFunctionDeclaration function
        ? new ChatFunction
        {
            Name = function.Name,
            Description = function.Description,
            Schema = function.JsonSchema.GetRawText(),
            ReturnSchema = function.ReturnJsonSchema?.GetRawText(),
            Properties = AIJson.WriteProperties(function.AdditionalProperties),
            PropertiesIgnoreCase = function.AdditionalProperties.Keys.All(key =>
                function.AdditionalProperties.ContainsKey(key.ToUpperInvariant()) && function.AdditionalProperties.ContainsKey(key.ToLowerInvariant())),
        }
        : throw new NotSupportedException(
            $"The tool '{tool.Name}' can't be sent to a worker, because it isn't a function. Add it to the options where the worker calls its model.");

    private sealed class Declaration(ChatFunction function) : AIFunctionDeclaration
    {
        public override string Name => function.Name;

        public override string Description => function.Description;

        public override JsonElement JsonSchema { get; } = JsonElement.Parse(function.Schema);

        public override JsonElement? ReturnJsonSchema { get; } = function.ReturnSchema is { } schema ? JsonElement.Parse(schema) : null;

        public override IReadOnlyDictionary<string, object?> AdditionalProperties { get; } =
            AIJson.ReadProperties(function.Properties, function.PropertiesIgnoreCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal) ?? [];
    }
}
