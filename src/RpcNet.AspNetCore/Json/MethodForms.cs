using System.Buffers;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using RpcNet.JsonForms;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>The JSON of a method's arguments, result and declared errors. Immutable.</summary>
internal sealed class MethodForms
{
    /// <summary>The serializer of problem details has the same limit, and the data is further down there.</summary>
    private static readonly JsonDocumentOptions InProblem = new() { MaxDepth = MessagePath.MaxDepth - 2 };

    private readonly Dictionary<string, (JsonMember Json, ErrorMember Code)[]> _errors = new(StringComparer.Ordinal);

    /// <param name="method">The method.</param>
    /// <param name="declaration">The method of the interface.</param>
    /// <param name="describeRequest">Passes the types of the arguments to a visitor.</param>
    /// <param name="describeResult">Passes the type of the result or of a streamed item to a visitor; null for a Stream.</param>
    /// <param name="logger">Learns of members that a request has but can't set.</param>
    /// <exception cref="NotSupportedException">JSON can't carry a type. The message is the end of a sentence.</exception>
    public MethodForms(
        RpcMethod method,
        MethodInfo declaration,
        Func<IRpcPayloadVisitor, bool> describeRequest,
        Func<IRpcPayloadVisitor, bool>? describeResult,
        ILogger logger)
    {
        var builder = new FormBuilder(logger);
        var parameters = method.ParameterNames.Select(name => Array.Find(declaration.GetParameters(), p => p.Name == name)).ToList();
        var arguments = Collect(describeRequest, index => parameters.ElementAtOrDefault(index) is { } known ? builder.Nullability.Create(known) : null);
        Arguments = new ArgumentsForm([.. arguments.Select((argument, i) =>
        {
            var name = method.ParameterNames.ElementAtOrDefault(i) ?? FormattableString.Invariant($"argument{i + 1}");
            var substitute = argument.Default ?? (argument.Form is NullableForm ? FormBuilder.Serialize<object?>(null) : null);
            return new JsonMember(FormBuilder.ToJsonName(name), name, argument.Form) { Substitute = substitute, IsRequired = substitute is null };
        })]);
        Result = describeResult is null ? null : Collect(describeResult, _ => builder.Nullability.Create(declaration.ReturnParameter).GenericTypeArguments.FirstOrDefault()).FirstOrDefault().Form;
        foreach (var error in method.Errors)
        {
            _errors[error.Name] = [.. error.Members.Where(static m => m.IsPublic).Select(member => (DescribeError(error.Type, member), member)).Where(static m => m.Item1.Form is not null)];
        }

        JsonMember DescribeError(Type type, ErrorMember member)
        {
            var declared = FormBuilder.FindDeclaration(type, member.Name);
            var isHidden = FormBuilder.FindIgnoreCondition(type, declared) is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting;
            var form = isHidden ? null : Collect(visitor => { member.Describe(visitor); return true; }, static _ => null)[0].Form;
            return new JsonMember(FormBuilder.ToJsonName(type, declared, member.Name), member.Name, form) { Declaration = declared };
        }

        List<(JsonForm Form, byte[]? Default)> Collect(Func<IRpcPayloadVisitor, bool> describe, Func<int, NullabilityInfo?> annotations)
        {
            var visitor = new Visitor(builder, annotations);
            try
            {
                return describe(visitor) ? visitor.Values : throw new NotSupportedException("its marshaller doesn't describe its messages");
            }
            catch (Exception e) when (e is RpcSerializationException or InvalidOperationException)
            {
                throw new NotSupportedException(e.Message.TrimEnd('.'), e);
            }
        }
    }

    public ArgumentsForm Arguments { get; }

    /// <summary>The result, or an item of the stream; null without a result, and for a Stream.</summary>
    public JsonForm? Result { get; }

    /// <summary>The public members of each declared error.</summary>
    public IEnumerable<(string Name, IEnumerable<JsonMember> Members)> Errors => _errors.Select(static e => (e.Key, e.Value.Select(static m => m.Json)));

    /// <summary>Returns the members of the declared error that a fault carries.</summary>
    /// <exception cref="RpcSerializationException">A value has no JSON.</exception>
    public JsonElement WriteErrorData(RpcFaultException fault)
    {
        try
        {
            var data = new JsonObject();
            var members = _errors.GetValueOrDefault(fault.ErrorName!, []);
            foreach (var (json, code) in members.Where(m => fault.ErrorData.ContainsKey(m.Code.Name)))
            {
                var text = new ArrayBufferWriter<byte>();
                json.Form!.Write(code.Write(MessagePackRpcSerializer.Default, fault.ErrorData[code.Name]), text, JsonDialect.Http);
                data[json.Name] = JsonNode.Parse(text.WrittenSpan);
            }

            return JsonElement.Parse(data.ToJsonString(), InProblem);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new RpcSerializationException($"The data can't be written as JSON: {e.Message}", e);
        }
    }

    private sealed class Visitor(FormBuilder builder, Func<int, NullabilityInfo?> annotations) : IRpcPayloadVisitor
    {
        public List<(JsonForm Form, byte[]? Default)> Values { get; } = [];

        public void Value<T>(bool isNotNull) => Values.Add((builder.Build<T>(isNotNull, annotations(Values.Count)), null));

        public void OptionalValue<T>(bool isNotNull, T defaultValue) =>
            Values.Add((builder.Build<T>(isNotNull, annotations(Values.Count)), isNotNull && defaultValue is null ? null : FormBuilder.Serialize(defaultValue)));

        public void Bytes() => throw new NotSupportedException("its payload is raw bytes");
    }
}
