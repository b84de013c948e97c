using System.Text.Json;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>Refuses what JSON's grammar allows but has no single meaning, whatever the schema is (RFC 8259, sections 4 and 8).</summary>
internal static class JsonRules
{
    /// <exception cref="JsonInputException">An object has a name twice, or a text isn't Unicode.</exception>
    public static void Check(ref Utf8JsonReader json, PayloadWriter place)
    {
        if (json.TokenType == JsonTokenType.String)
        {
            place.GetText(json);
        }

        var names = json.TokenType == JsonTokenType.StartObject ? new HashSet<string>(StringComparer.Ordinal) : null;
        var hasParts = names is not null || json.TokenType == JsonTokenType.StartArray;
        for (var index = 0; hasParts && json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            if (names is null)
            {
                place.Enter(index);
            }
            else
            {
                var name = place.GetText(json);
                place.Enter(name);
                json.Read();
                if (!names.Add(name))
                {
                    throw place.Error(json.TokenStartIndex, place.Dialect.Twice);
                }
            }

            Check(ref json, place);
            place.Leave();
        }
    }
}
