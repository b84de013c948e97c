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
/// Builds an object from a request as System.Text.Json does, and sends its state. RpcNet's receiver restores a sender's object, so a
/// request could otherwise bypass the code that checks, changes or completes the values.
/// </summary>
/// <param name="shape">The type.</param>
/// <param name="constructor">The constructor for JSON; null for a struct that starts with its default value.</param>
/// <param name="members">The members of the object's form.</param>
/// <param name="access">Their values.</param>
/// <param name="transfer">Sends the object's state.</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class JsonConstruction(
    IObjectTypeShape shape, ConstructorInfo? constructor, JsonMember[] members, MemberValue[] access, StateTransfer transfer)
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
            var given = new object?[members.Length];
            transfer.Write(Build(values.ToArray(), given, payload), given, values, payload);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException) && e.GetBaseException() is not ExpansionException)
        {
            // A constructor or setter can throw any exception for invalid input.
            throw payload.Error(position, ArgumentsForm.ExplainRefusal(e, e.Message), cause: e);
        }
    }

    private static bool IsGiven(Range value) => !value.Equals(default);

    private Parameter? FindParameter(int member) => Array.Find(_parameters, p => p.Member == member);

    /// <param name="values">Where each member's value is.</param>
    /// <param name="given">Receives the values that the constructor and the setters got.</param>
    /// <param name="payload">The conversion.</param>
    private object Build(Range[] values, object?[] given, PayloadWriter payload)
    {
        using var limit = new AllocationLimit(payload.MaxObjectBytes);
        var created = Create(values, given, payload);
        (created as IJsonOnDeserializing)?.OnDeserializing();

        // Setters run in the order of the request.
        var settable = Enumerable.Range(0, members.Length).Where(i => IsGiven(values[i]) && FindParameter(i) is null);
        foreach (var i in settable.OrderBy(i => values[i].Start.Value))
        {
            given[i] = access[i].Set(created, payload.Buffer.WrittenMemory[values[i]]);
        }

        (created as IJsonOnDeserialized)?.OnDeserialized();
        return created;
    }

    private object Create(Range[] values, object?[] given, PayloadWriter payload)
    {
        var arguments = Array.ConvertAll(_parameters, static p => p.HasDefault ? Type.Missing : null);
        foreach (var (index, (member, type, _)) in _parameters.Index())
        {
            if (member >= 0 && IsGiven(values[member]))
            {
                given[member] = access[member].Read(payload.Buffer.WrittenMemory[values[member]], type);
                arguments[index] = given[member];
            }
        }

        var before = GC.GetAllocatedBytesForCurrentThread();
        var created = constructor?.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)
            ?? RuntimeHelpers.GetUninitializedObject(shape.Type);
        payload.ConstructedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
        return created;
    }

    /// <param name="Member">The index of its member, or -1.</param>
    /// <param name="Type">Its shape, if RpcNet's own constructor or a setter takes that type.</param>
    /// <param name="HasDefault">Whether it's optional.</param>
    private sealed record Parameter(int Member, ITypeShape? Type, bool HasDefault);
}
