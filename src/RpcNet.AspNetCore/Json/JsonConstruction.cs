using System.Buffers;
using System.Reflection;
using PolyType;
using PolyType.Abstractions;
using RpcNet.JsonForms;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// For a type that RpcNet restores with another constructor than System.Text.Json calls. It calls the latter, and takes the members
/// that the request hasn't set from the new object, such as its id or its default role.
/// </summary>
/// <param name="constructor">The constructor for JSON.</param>
/// <param name="members">The members of the object's form.</param>
/// <param name="types">Their types.</param>
internal sealed class JsonConstruction(ConstructorInfo constructor, JsonMember[] members, ITypeShape[] types)
{
    /// <summary>A form is built in the scope of its contract, and used outside it.</summary>
    private readonly MessageScope? _scope = MessageScope.Current;

    /// <summary>For each parameter, the index of its member, or -1.</summary>
    private readonly int[] _sources = Array.ConvertAll(
        constructor.GetParameters(), p => Array.FindIndex(members, m => m.CodeName.Equals(p.Name, StringComparison.OrdinalIgnoreCase)));

    /// <inheritdoc cref="ObjectForm.Completion"/>
    public void Complete(scoped Span<Range> values, long position, PayloadWriter payload)
    {
        using var entered = MessageScope.Enter(_scope);
        try
        {
            using var limit = new AllocationLimit(payload.MaxObjectBytes);
            var created = Create(values, position, payload);
            for (var i = 0; i < members.Length; i++)
            {
                var comesFromObject = (!members[i].IsRequired && values[i].Equals(default)) || _sources.Contains(i);
                if (comesFromObject && Get(members[i].Declaration, created) is { } value)
                {
                    var start = payload.Buffer.Count;
                    types[i].Invoke(new Writer(new BoundedWriter(payload.Buffer, payload.MaxBytes - start)), value);
                    values[i] = start..payload.Buffer.Count;
                }
            }
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException) && e.GetBaseException() is not ExpansionException)
        {
            // A constructor can throw any exception for invalid input.
            throw payload.Error(position, ArgumentsForm.ExplainRefusal(e, e.Message), cause: e);
        }
    }

    private static object? Get(MemberInfo? member, object created) => member switch
    {
        PropertyInfo { CanRead: true } property => property.GetValue(created),
        FieldInfo field => field.GetValue(created),
        _ => null,
    };

    private object Create(scoped Span<Range> values, long position, PayloadWriter payload)
    {
        var arguments = Array.ConvertAll(constructor.GetParameters(), static p => p.HasDefaultValue ? Type.Missing : null);
        foreach (var (parameter, source) in _sources.Index().Where(static p => p.Item >= 0))
        {
            if (!values[source].Equals(default))
            {
                arguments[parameter] = types[source].Invoke(new Reader(payload.Buffer.WrittenMemory[values[source]]));
            }
            else if (members[source].IsRequired && arguments[parameter] is null)
            {
                throw payload.Error(position, payload.Dialect.Missing(members[source].Expected), $".{members[source].Name}");
            }
        }

        return constructor.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
    }

    private sealed class Reader(ReadOnlyMemory<byte> value) : ITypeShapeFunc
    {
        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
        {
            var rest = value;
            return MessagePackRpcSerializer.Default.Deserialize<T>(ref rest);
        }
    }

    private sealed class Writer(IBufferWriter<byte> output) : ITypeShapeFunc
    {
        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
        {
            MessagePackRpcSerializer.Default.Serialize(output, (T)state!);
            return null;
        }
    }
}
