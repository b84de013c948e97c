using System.Runtime.CompilerServices;
using System.Text.Json;

namespace RpcNet.Descriptions.Internal;

/// <summary>Converts the data of a described method's errors to JSON. Immutable.</summary>
internal sealed class ErrorSchemas
{
    private readonly Dictionary<(string? Error, string Member), Schema> _members = [];

    public ErrorSchemas(JsonElement errors, Schema.Definitions definitions)
    {
        foreach (var error in errors.EnumerateArray())
        {
            foreach (var member in error.GetProperty("members").EnumerateObject())
            {
                _members[(error.GetProperty("name").GetString(), member.Name)] = new Schema(member.Value, definitions);
            }
        }
    }

    /// <summary>Returns the messages of a call, and fills in <see cref="RpcFaultException.ErrorData"/> if it ends with an error.</summary>
    public async IAsyncEnumerable<JsonElement> WithErrorData(IAsyncEnumerable<JsonElement> call, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var messages = call.GetAsyncEnumerator(cancellationToken);
        await using (messages.ConfigureAwait(false))
        {
            while (await MoveNextAsync(messages).ConfigureAwait(false))
            {
                yield return messages.Current;
            }
        }
    }

    private async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<JsonElement> messages)
    {
        try
        {
            return await messages.MoveNextAsync().ConfigureAwait(false);
        }
        catch (RpcFaultException fault) when (fault.SerializedError is { Members: { } members, Name: var name })
        {
            try
            {
                fault.ErrorData = members.Where(m => _members.ContainsKey((name, m.Key)))
                    .ToDictionary(static m => m.Key, object? (m) => _members[(name, m.Key)].ToJson(m.Value));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw DeclaredErrors.Unreadable(fault, e);
            }

            throw;
        }
    }
}
