using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using PolyType.Abstractions;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>How a built object reaches the call. Nerdbank.MessagePack can't take the object, and builds another one.</summary>
internal enum Delivery
{
    Object,

    /// <summary>The members of the request. The reader runs the same constructor and setters, so the others follow.</summary>
    GivenMembers,

    AllMembers,
}

/// <summary>
/// Builds an object from a request as System.Text.Json does, and hands it to the call. RpcNet's receiver restores a sender's object,
/// so a request could otherwise bypass the code that checks, changes or completes the values.
/// </summary>
/// <param name="shape">The type.</param>
/// <param name="constructor">The constructor for JSON; null for a struct that starts with its default value.</param>
/// <param name="members">The members of the object's form.</param>
/// <param name="access">Their values.</param>
/// <param name="delivery">What the call gets.</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class JsonConstruction(
    IObjectTypeShape shape, ConstructorInfo? constructor, JsonMember[] members, MemberValue[] access, Delivery delivery)
{
    /// <summary>A form is built in the scope of its contract, and used outside it.</summary>
    private readonly MessageScope? _scope = MessageScope.Current;

    private readonly Parameter[] _parameters =
    [
        .. from parameter in constructor?.GetParameters() ?? []
           let member = Array.FindIndex(members, m => m.CodeName.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
           let type = shape.Constructor?.Parameters.FirstOrDefault(own => own.ParameterType.Type == parameter.ParameterType)?.ParameterType
           select new Parameter(member, member < 0 ? null : access[member].CreateReader(type), parameter.HasDefaultValue),
    ];

    /// <inheritdoc cref="ObjectForm.Completion"/>
    public object? Complete(scoped Span<Range> values, long position, PayloadWriter payload)
    {
        for (var i = 0; i < members.Length; i++)
        {
            if (members[i].IsRequired && !IsGiven(values[i]) && FindParameter(i) is not { HasDefault: true })
            {
                throw payload.Error(position, payload.Dialect.Missing(members[i].Expected), $".{members[i].Name}");
            }
        }

        using var entered = MessageScope.Enter(_scope);
        try
        {
            var order = ListSetters(values);
            var before = GC.GetAllocatedBytesForCurrentThread();
            var built = Build(values, order, payload);
            payload.BuiltBytes += GC.GetAllocatedBytesForCurrentThread() - before;
            if (delivery == Delivery.Object)
            {
                return built;
            }

            WriteState(built, values, payload);
            return null;
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException) && e.GetBaseException() is not ExpansionException)
        {
            // A constructor or setter can throw any exception for invalid input.
            var cause = e is RpcSerializationException ? e.GetBaseException() : e;
            throw payload.Error(position, ArgumentsForm.ExplainRefusal(cause, cause.Message), cause: e);
        }
    }

    private static bool IsGiven(Range value) => !value.Equals(default);

    private Parameter? FindParameter(int member)
    {
        foreach (var parameter in _parameters)
        {
            if (parameter.Member == member)
            {
                return parameter;
            }
        }

        return null;
    }

    /// <summary>Returns the members whose setters run, in the order of the request.</summary>
    private IEnumerable<int> ListSetters(scoped Span<Range> values)
    {
        var byStart = new SortedList<int, int>();
        for (var i = 0; i < members.Length; i++)
        {
            if (IsGiven(values[i]) && FindParameter(i) is null)
            {
                byStart.Add(values[i].Start.Value, i);
            }
        }

        return byStart.Values;
    }

    private object Build(scoped Span<Range> values, IEnumerable<int> setters, PayloadWriter payload)
    {
        using var limit = new AllocationLimit(payload.MaxObjectBytes - payload.BuiltBytes);
        var built = Create(values, payload);
        (built as IJsonOnDeserializing)?.OnDeserializing();
        foreach (var i in setters)
        {
            access[i].Set(ref built, payload.Buffer.WrittenMemory[values[i]]);
        }

        // A member that requests can't set may be required, so that a worker would refuse its null.
        for (var i = 0; i < members.Length; i++)
        {
            if (members[i] is { IsRead: false, Substitute: { } empty } && access[i].LacksValue(built))
            {
                access[i].Set(ref built, empty);
            }
        }

        (built as IJsonOnDeserialized)?.OnDeserialized();
        return built;
    }

    private object Create(scoped Span<Range> values, PayloadWriter payload)
    {
        var arguments = Array.ConvertAll(_parameters, static p => p.HasDefault ? Type.Missing : null);
        for (var i = 0; i < arguments.Length; i++)
        {
            var (member, read, hasDefault) = _parameters[i];
            if (read is not null && IsGiven(values[member]))
            {
                arguments[i] = read(payload.Buffer.WrittenMemory[values[member]], owner: null);
            }
            else if (read is not null && !hasDefault && members[member].Substitute is { } empty)
            {
                arguments[i] = read(empty, owner: null);
            }
        }

        return constructor?.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)
            ?? RuntimeHelpers.GetUninitializedObject(shape.Type);
    }

    private void WriteState(object built, scoped Span<Range> values, PayloadWriter payload)
    {
        var output = new BoundedWriter(payload.Buffer, payload.MaxBytes);
        for (var i = 0; i < members.Length; i++)
        {
            var isNeeded = delivery == Delivery.AllMembers || IsGiven(values[i]);

            // The reader would refuse the null of a member that nobody has set yet, such as an entity's navigation.
            if (isNeeded && access[i].CanGet && !access[i].LacksValue(built))
            {
                var start = payload.Buffer.Count;
                access[i].Write(output, access[i].Get(built));
                values[i] = start..payload.Buffer.Count;
            }
        }
    }

    /// <param name="Member">The index of its member, or -1.</param>
    /// <param name="Read">Reads its value; null without a member.</param>
    /// <param name="HasDefault">Whether it's optional.</param>
    private sealed record Parameter(int Member, MemberValue.Reader? Read, bool HasDefault);
}
