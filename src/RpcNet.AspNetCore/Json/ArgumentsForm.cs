using System.Buffers;
using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>The arguments of a call, and the memory that they take while the call is forwarded.</summary>
internal readonly record struct CallArguments(object? Value, long Bytes);

/// <summary>The arguments of a method as an object with their names. Immutable.</summary>
internal sealed class ArgumentsForm(JsonMember[] parameters)
{
    /// <summary>The defaults of fewer members than this aren't worth writing the arguments twice.</summary>
    private const int FewMembers = 256;

    private static readonly byte[] NoArguments = [.. "{}"u8];

    private readonly ObjectForm _form = new() { Members = new MemberIndex(parameters), IsArguments = true };

    public JsonMember[] Parameters => parameters;

    /// <summary>Returns what a caller learns when the application's code throws. Only some exceptions are about a value.</summary>
    public static string ExplainRefusal(Exception error, string message) =>
        error is ArgumentException or FormatException or OverflowException or JsonException or InvalidDataException or ValidationException
            ? message
            : "The value isn't valid.";

    /// <summary>Creates the arguments. No JSON at all is an empty object.</summary>
    /// <param name="isForwarded">Whether they'll be serialized again, with all the members that the JSON leaves out.</param>
    /// <exception cref="RpcFaultException">The JSON isn't what the method takes.</exception>
    /// <exception cref="ExpansionException">It passes the limit.</exception>
    public CallArguments Read<T>(ReadOnlyMemory<byte> body, RpcMarshaller<T> marshaller, ExpansionLimit limit, bool isForwarded)
    {
        body = body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        using var buffer = new PooledBufferWriter { MaxPooledBytes = 4 << 20 };
        using var built = new BuiltObjects();
        try
        {
            var payload = new PayloadWriter(body.IsEmpty ? NoArguments : body, JsonDialect.Http, buffer)
            {
                MaxBytes = limit.MaxPayloadBytes,
                MaxObjectBytes = limit.MaxObjectBytes,
            };
            payload.Convert(_form.Read);
            T arguments;
            var before = GC.GetAllocatedBytesForCurrentThread();
            using (new AllocationLimit(limit.MaxObjectBytes - payload.BuiltBytes))
            {
                arguments = marshaller.Read(MessagePackRpcSerializer.Default, buffer.WrittenMemory);
            }

            var objectBytes = GC.GetAllocatedBytesForCurrentThread() - before + payload.BuiltBytes;
            if (isForwarded && payload.LeftOut >= FewMembers)
            {
                buffer.Clear();
                marshaller.Write(MessagePackRpcSerializer.Default, new BoundedWriter(buffer, limit.MaxPayloadBytes), arguments);
            }

            return new CallArguments(arguments, objectBytes);
        }
        catch (Exception e) when (e.GetBaseException() is ExpansionException expansion)
        {
            throw expansion;
        }
        catch (Exception e) when (e is JsonInputException or JsonException)
        {
            throw CreateFault(e as JsonInputException ?? Malformed(e, path: ""));
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory())
        {
            var cause = e.GetBaseException();
            throw CreateFault(new(ExplainRefusal(cause, RpcSerializationException.Explain(e, "The arguments can't be read")), cause));
        }
    }

    /// <summary>Writes a query as the arguments' object. A list repeats its name, and an object is JSON.</summary>
    /// <param name="replacement">The JSON of the parameter <paramref name="replaced"/>; null if the query has that too.</param>
    /// <exception cref="RpcFaultException">InvalidArgument: a value is malformed.</exception>
    public void WriteQuery(IQueryCollection query, IBufferWriter<byte> body, JsonMember? replaced = null, string? replacement = null)
    {
        using var json = new Utf8JsonWriter(body, JsonDialect.Http.WriterOptions);
        json.WriteStartObject();
        foreach (var parameter in parameters)
        {
            try
            {
                WriteParameter(parameter);
            }
            catch (Exception e) when (e is JsonException or ArgumentException)
            {
                throw CreateFault(Malformed(e, parameter.Name));
            }
        }

        json.WriteEndObject();

        void WriteParameter(JsonMember parameter)
        {
            var form = parameter.Form!.NotNull;
            var values = query[parameter.Name];
            if (parameter == replaced && replacement is not null)
            {
                json.WritePropertyName(parameter.Name);
                json.WriteRawValue(replacement);
            }
            else if (!IsRepeated(form))
            {
                foreach (var value in values)
                {
                    json.WritePropertyName(parameter.Name);
                    WriteValue(form, value!);
                }
            }
            else if (values.Count > 0 || parameter.IsRequired)
            {
                // A query has no other way to say that a list is empty.
                json.WriteStartArray(parameter.Name);
                values.ToList().ForEach(value => WriteValue(form.Element!, value!));
                json.WriteEndArray();
            }
        }

        void WriteValue(JsonForm form, string value)
        {
            if (form.NotNull == ScalarForms.Boolean && bool.TryParse(value, out var flag))
            {
                json.WriteBooleanValue(flag);
            }
            else if (form.IsText && (form.NotNull as LibraryForm)?.NeedsRawText(value) != true)
            {
                json.WriteStringValue(value);
            }
            else
            {
                json.WriteRawValue(value);
            }
        }
    }

    /// <summary>Whether a query has a value by repeating its name.</summary>
    public static bool IsRepeated(JsonForm form) => form.NotNull is ListForm { Element.IsText: true };

    /// <summary>Returns a path of C# names, such as "order.Lines[2].Quantity", with the names of the JSON.</summary>
    public string Translate(string path)
    {
        var (result, form) = (new StringBuilder(), (JsonForm?)null);
        for (var rest = path.AsSpan(); !rest.IsEmpty;)
        {
            var length = rest[0] == '[' ? rest.IndexOf(']') + 1 : rest[0] == '.' ? 1 : rest.IndexOfAny('.', '[');
            var step = rest[..(length > 0 ? length : rest.Length)].ToString();
            rest = rest[step.Length..];
            if (step[0] is '[' or '.')
            {
                form = step[0] == '[' ? form?.NotNull.Element : form;
                result.Append(step);
                continue;
            }

            var member = result.Length == 0 ? Array.Find(parameters, p => p.CodeName == step) : FindMember(form?.NotNull, step);
            form = member?.Form;
            result.Append(member?.Name ?? FormBuilder.ToJsonName(step));
        }

        return result.ToString();
    }

    private static JsonMember? FindMember(JsonForm? form, string name) => form switch
    {
        ObjectForm known => Array.Find(known.Members.All, m => m.CodeName == name),
        UnionForm union => union.Cases.Select(c => FindMember(c.Form, name)).FirstOrDefault(static m => m is not null),
        _ => null,
    };

    private static JsonInputException Malformed(Exception e, string path) => new($"The JSON can't be read: {e.Message}") { Path = path };

    private static RpcFaultException CreateFault(JsonInputException mistake) =>
        new(RpcStatusCode.InvalidArgument, $"{mistake.Path}{(mistake.Path == "" ? "" : ": ")}{mistake.Message}", innerException: mistake)
        {
            ValidationErrors = new Dictionary<string, string[]> { [mistake.Path == "" ? "$" : mistake.Path] = [mistake.Message] },
        };
}
