using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using PolyType;
using PolyType.Abstractions;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// Builds an object from a request as System.Text.Json does, and sends its state instead of the request's values. RpcNet's receiver
/// restores a sender's object, so a request could otherwise bypass the code that checks, changes or completes the values.
/// </summary>
/// <param name="shape">The type.</param>
/// <param name="constructor">The constructor for JSON; null for a struct that starts with its default value.</param>
/// <param name="members">The members of the object's form.</param>
/// <param name="access">Their values.</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class JsonConstruction(IObjectTypeShape shape, ConstructorInfo? constructor, JsonMember[] members, MemberValue[] access)
{
    /// <summary>A form is built in the scope of its contract, and used outside it.</summary>
    private readonly MessageScope? _scope = MessageScope.Current;

    private readonly Parameter[] _parameters = Array.ConvertAll(constructor?.GetParameters() ?? [], p => new Parameter(
        Array.FindIndex(members, m => m.CodeName.Equals(p.Name, StringComparison.OrdinalIgnoreCase)),
        shape.Constructor?.Parameters.Select(static own => own.ParameterType).FirstOrDefault(type => type.Type == p.ParameterType),
        p.HasDefaultValue));

    /// <inheritdoc cref="ObjectForm.Completion"/>
    public void Complete(scoped Span<Range> values, long position, PayloadWriter payload)
    {
        using var entered = MessageScope.Enter(_scope);
        try
        {
            using var limit = new AllocationLimit(payload.MaxObjectBytes);
            var created = Create(values, position, payload);
            (created as IJsonOnDeserializing)?.OnDeserializing();
            SetMembers(created, values.ToArray(), payload);
            (created as IJsonOnDeserialized)?.OnDeserialized();
            WriteMembers(created, values, payload);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException) && e.GetBaseException() is not ExpansionException)
        {
            // A constructor or setter can throw any exception for invalid input.
            throw payload.Error(position, ArgumentsForm.ExplainRefusal(e, e.Message), cause: e);
        }
    }

    private static bool IsGiven(Range value) => !value.Equals(default);

    private bool IsParameter(int member) => Array.Exists(_parameters, p => p.Member == member);

    private object Create(scoped Span<Range> values, long position, PayloadWriter payload)
    {
        var arguments = Array.ConvertAll(_parameters, static p => p.HasDefault ? Type.Missing : null);
        foreach (var (index, (member, type, hasDefault)) in _parameters.Index().Where(static p => p.Item.Member >= 0))
        {
            if (IsGiven(values[member]))
            {
                arguments[index] = access[member].Read(payload.Buffer.WrittenMemory[values[member]], type);
            }
            else if (members[member].IsRequired && !hasDefault)
            {
                throw payload.Error(position, payload.Dialect.Missing(members[member].Expected), $".{members[member].Name}");
            }
        }

        return constructor?.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)
            ?? RuntimeHelpers.GetUninitializedObject(shape.Type);
    }

    /// <summary>Setters run in the order of the request.</summary>
    private void SetMembers(object created, Range[] values, PayloadWriter payload)
    {
        var given = Enumerable.Range(0, members.Length).Where(i => IsGiven(values[i]) && access[i].CanSet && !IsParameter(i));
        foreach (var i in given.OrderBy(i => values[i].Start.Value))
        {
            access[i].Set(created, access[i].Read(payload.Buffer.WrittenMemory[values[i]]));
        }
    }

    private void WriteMembers(object created, scoped Span<Range> values, PayloadWriter payload)
    {
        var replacedBytes = 0;
        for (var i = 0; i < members.Length; i++)
        {
            // The receiver fills a collection with the request's items, and the form reports a missing member.
            var isGiven = IsGiven(values[i]);
            var staysAsItIs = !IsParameter(i) && (isGiven ? !access[i].CanSet : members[i].IsRequired);
            if (staysAsItIs || !access[i].CanGet)
            {
                continue;
            }

            // The receiver would refuse the null of a member that nobody has set yet, such as an entity's navigation.
            var value = access[i].Get(created);
            if (value is not null || isGiven || !access[i].IsNotNull)
            {
                var start = payload.Buffer.Count;
                replacedBytes += values[i].GetOffsetAndLength(start).Length;
                access[i].Write(new BoundedWriter(payload.Buffer, payload.MaxBytes - start + replacedBytes), value);
                values[i] = start..payload.Buffer.Count;
            }
        }
    }

    /// <param name="Member">The index of its member, or -1.</param>
    /// <param name="Type">Its shape, if RpcNet's own constructor or a setter takes that type.</param>
    /// <param name="HasDefault">Whether it's optional.</param>
    private sealed record Parameter(int Member, ITypeShape? Type, bool HasDefault);
}
