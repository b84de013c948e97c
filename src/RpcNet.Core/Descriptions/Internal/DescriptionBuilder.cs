using System.Buffers;
using System.Text.Json.Nodes;
using RpcNet.Serialization;

namespace RpcNet.Descriptions.Internal;

/// <summary>Writes the answer of <see cref="BuiltInServices.DescribeMessages"/>.</summary>
internal sealed class DescriptionBuilder
{
    private readonly SchemaBuilder _schemas = new();
    private readonly JsonArray _methods = [];

    /// <summary>Adds a method with its payloads.</summary>
    public void Add<TRequest, TInput, TOutput>(RpcMethod method, RpcMarshaller<TRequest> request, RpcMarshaller<TInput> input, RpcMarshaller<TOutput> output)
    {
        var description = new JsonObject { ["name"] = method.FullName, ["kind"] = method.Kind.ToString(), ["idempotent"] = method.Idempotent };
        if (method.Timeout is { } timeout)
        {
            description["timeoutMilliseconds"] = (long)timeout.TotalMilliseconds;
        }

        AddTo(description, "request", DescribeArguments(request, method.ParameterNames));
        AddTo(description, "input", DescribeValue(input));
        AddTo(description, "output", DescribeValue(output));
        if (method.Errors.Count > 0)
        {
            description["errors"] = new JsonArray([.. method.Errors.Select(DescribeError)]);
        }

        _methods.Add((JsonNode)description);
    }

    public string ToJson() => new JsonObject { ["methods"] = _methods, [Keywords.Definitions] = _schemas.Definitions }.ToJsonString();

    private static void AddTo(JsonObject description, string name, JsonObject? schema)
    {
        if (schema is not null)
        {
            description[name] = schema;
        }
    }

    private JsonObject? DescribeArguments<T>(RpcMarshaller<T> marshaller, IReadOnlyList<string> names)
    {
        var payload = new Payload(_schemas);
        if (!marshaller.Describe(payload))
        {
            return [];
        }

        if (payload.IsRaw || payload.Values.Count == 0)
        {
            return payload.Values.FirstOrDefault();
        }

        var properties = new JsonObject();
        for (var i = 0; i < payload.Values.Count; i++)
        {
            var name = i < names.Count ? names[i] : payload.Values.Count == 1 ? "request" : FormattableString.Invariant($"argument{i + 1}");
            properties[name] = payload.Values[i];
        }

        var required = properties.Where(static p => p.Value![Keywords.Default] is null).Select(static p => (JsonNode)p.Key).ToArray();
        return new JsonObject
        {
            ["type"] = "object",
            ["properties"] = properties,
            ["required"] = new JsonArray(required),
            [Keywords.Type] = Keywords.Arguments,
            [Keywords.HasDefaults] = payload.HasDefaults,
        };
    }

    private JsonObject DescribeError(RpcDeclaredError error)
    {
        var (payload, members) = (new Payload(_schemas), new JsonObject());
        foreach (var member in error.Members.Where(static m => m.IsPublic))
        {
            member.Describe(payload);
            members[member.Name] = payload.Values[^1];
        }

        return new JsonObject { ["name"] = error.Name, ["status"] = error.Status.ToString(), ["members"] = members };
    }

    private JsonObject? DescribeValue<T>(RpcMarshaller<T> marshaller)
    {
        var payload = new Payload(_schemas);
        var schema = marshaller.Describe(payload) ? payload.Values.FirstOrDefault() : [];
        if (typeof(T) == typeof(RpcStreamChunk))
        {
            schema![Keywords.Chunks] = true;
        }

        return schema;
    }

    private sealed class Payload(SchemaBuilder schemas) : ISchemaVisitor
    {
        public List<JsonObject> Values { get; } = [];

        public bool IsRaw { get; private set; }

        public bool HasDefaults { get; private set; } = true;

        public JsonObject Definitions => schemas.Definitions;

        public void Add(JsonObject schema) => Values.Add(schema);

        public void Value<T>(bool isNotNull) => Values.Add(schemas.Describe<T>(isNotNull));

        public void OptionalValue<T>(bool isNotNull, T defaultValue)
        {
            Value<T>(isNotNull);
            if (isNotNull && defaultValue is null)
            {
                return;
            }

            try
            {
                var bytes = new ArrayBufferWriter<byte>();
                if (defaultValue is null)
                {
                    bytes.Write([Nerdbank.MessagePack.MessagePackCode.Nil]);
                }
                else
                {
                    MessagePackRpcSerializer.Default.Serialize(bytes, defaultValue);
                }

                Values[^1][Keywords.Default] = Convert.ToBase64String(bytes.WrittenSpan);
            }
            catch (RpcSerializationException)
            {
                // Only the application's own serializer can write the type, so tools have to give the argument.
                HasDefaults = false;
            }
        }

        public void Bytes()
        {
            IsRaw = true;
            Values.Add(SchemaBuilder.RawBytes());
        }
    }
}
