using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Nerdbank.MessagePack;
using RpcNet.Descriptions.Internal;

namespace RpcNet.Grpc.Methods;

/// <summary>Describes the JSON of protobuf messages (protobuf.dev, "ProtoJSON Format") for tools.</summary>
/// <param name="definitions">Gets the messages and enums that schemas refer to.</param>
internal sealed class ProtoSchemas(JsonObject definitions)
{
    /// <param name="message">The message.</param>
    /// <param name="isOptional">Whether a caller can leave it out to send the empty one.</param>
    public JsonObject Describe(MessageDescriptor message, bool isOptional)
    {
        var schema = Describe(message);
        if (isOptional)
        {
            schema[Keywords.Default] = Convert.ToBase64String([MessagePackCode.Nil]);
        }

        return schema;
    }

    private static JsonObject Text(string example) => new() { ["type"] = "string", [Keywords.Examples] = new JsonArray(example) };

    private static JsonObject Integer(decimal least, decimal most) => new() { ["type"] = "integer", ["minimum"] = least, ["maximum"] = most };

    private static JsonObject Describe(EnumDescriptor type) => new()
    {
        ["type"] = "string",
        ["enum"] = new JsonArray([.. type.Values.Select(static v => (JsonNode)v.Name)]),
        [Keywords.Enum] = new JsonObject(type.Values.Select(static v => KeyValuePair.Create(v.Name, (JsonNode?)v.Number))),
    };

    private JsonObject Describe(MessageDescriptor message) => message.FullName switch
    {
        "google.protobuf.Timestamp" => Text("2026-01-31T12:00:00Z"),
        "google.protobuf.Duration" => Text("1.5s"),
        "google.protobuf.FieldMask" => Text("name"),
        "google.protobuf.Any" or "google.protobuf.Struct" or "google.protobuf.Value" or "google.protobuf.ListValue" =>
            new() { [Keywords.Type] = Keywords.Json, [Keywords.Examples] = new JsonArray() },
        _ when message.File.Name == "google/protobuf/wrappers.proto" => DescribeValue(message.Fields[1]),
        _ => Refer(message.FullName, () => new JsonObject
        {
            ["type"] = "object",
            ["properties"] = new JsonObject(message.Fields.InDeclarationOrder().Select(f => KeyValuePair.Create(f.JsonName, (JsonNode?)DescribeField(f)))),
        }),
    };

    private JsonObject DescribeField(FieldDescriptor field)
    {
        var schema = field.IsMap ? new JsonObject { ["type"] = "object", ["additionalProperties"] = DescribeValue(field.MessageType.Fields[2]) }
            : field.IsRepeated ? new JsonObject { ["type"] = "array", ["items"] = DescribeValue(field) }
            : DescribeValue(field);
        if (field.HasPresence && !schema.ContainsKey(Keywords.Type))
        {
            var examples = schema[Keywords.Examples]?.DeepClone();
            schema = new JsonObject { ["anyOf"] = new JsonArray(schema, new JsonObject { ["type"] = "null" }) };
            if (examples is not null)
            {
                schema[Keywords.Examples] = examples;
            }
        }

        // Only one field of a oneof can be set, and the keys of an example's map are texts.
        if ((field.RealContainingOneof is { } oneof && oneof.Fields[0] != field) || (field.IsMap && field.MessageType.Fields[1].FieldType != FieldType.String))
        {
            schema[Keywords.Examples] = new JsonArray();
        }

        if (field.Name != field.JsonName)
        {
            schema[Keywords.Alias] = field.Name;
        }

        return schema;
    }

    private JsonObject DescribeValue(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message or FieldType.Group => Describe(field.MessageType),
        FieldType.Enum => Refer(field.EnumType.FullName, () => Describe(field.EnumType)),
        FieldType.String => new() { ["type"] = "string" },
        FieldType.Bytes => Text("AAE="),
        FieldType.Bool => new() { ["type"] = "boolean" },
        FieldType.Double or FieldType.Float => new() { ["type"] = "number" },
        FieldType.Int32 or FieldType.SInt32 or FieldType.SFixed32 => Integer(int.MinValue, int.MaxValue),
        FieldType.UInt32 or FieldType.Fixed32 => Integer(0, uint.MaxValue),
        FieldType.UInt64 or FieldType.Fixed64 => Integer(0, ulong.MaxValue),
        _ => Integer(long.MinValue, long.MaxValue),
    };

    /// <summary>Adds a definition before it's described, so that a message can contain itself.</summary>
    private JsonObject Refer(string fullName, Func<JsonObject> describe)
    {
        // The names of C# types have no period.
        var name = fullName.Contains('.', StringComparison.Ordinal) ? fullName : $".{fullName}";
        if (definitions.TryAdd(name, null))
        {
            definitions[name] = describe();
        }

        return new JsonObject { [Keywords.Reference] = Keywords.ReferencePrefix + name };
    }
}
