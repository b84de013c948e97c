using System.Text.Json;
using Microsoft.Extensions.AI;
using Nerdbank.MessagePack;
using RpcNet.AI.Models;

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
    public byte[]? Answer
    {
        get => field ?? Received?.ToJson();
        init;
    }

    /// <summary>What the caller has received. Grows during the call.</summary>
    [System.Runtime.Serialization.IgnoreDataMember]
    internal ReceivedAnswer? Received { get; init; }

    /// <exception cref="ArgumentException">A message or an option has no JSON form.</exception>
    /// <exception cref="NotSupportedException">A tool isn't a function.</exception>
    public static ChatCall Create(string? model, IEnumerable<ChatMessage> messages, ChatOptions? options)
    {
        ArgumentNullException.ThrowIfNull(messages);
        return new ChatCall
        {
            Model = options?.ModelId ?? model,
            Messages = AIJson.Write<IList<ChatMessage>>([.. messages]),
            Options = options is null ? null : AIJson.Write(options),
            Functions = options?.Tools is { Count: > 0 } tools ? [.. tools.Select(Describe)] : null,
            Received = new ReceivedAnswer(),
        };
    }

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
        options.Tools = Functions?.ConvertAll<AITool>(static f => AIFunctionFactory.CreateDeclaration(
            f.Name, f.Description, JsonElement.Parse(f.Schema), f.ReturnSchema is { } schema ? JsonElement.Parse(schema) : null));
        return options;
    }

    private static ChatFunction Describe(AITool tool) => tool is AIFunctionDeclaration function
        ? new ChatFunction
        {
            Name = function.Name,
            Description = function.Description,
            Schema = function.JsonSchema.GetRawText(),
            ReturnSchema = function.ReturnJsonSchema?.GetRawText(),
        }
        : throw new NotSupportedException(
            $"The tool '{tool.Name}' can't be sent to a worker, because it isn't a function. Add it to the options where the worker calls its model.");
}
