using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Describes an error that a method declares with <see cref="RpcErrorAttribute{TException}"/>. Immutable.</summary>
public sealed class RpcDeclaredError
{
    private const DynamicallyAccessedMemberTypes Constructors =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.NonPublicConstructors;

    private readonly ConstructorInfo? _constructor;
    private readonly string?[] _arguments;

    /// <summary>Called by generated code.</summary>
    /// <param name="type">The exception's class.</param>
    /// <param name="name">The name on the wire.</param>
    /// <param name="status">The status of the call.</param>
    /// <param name="constructor">Creates the exception at the caller; null if no constructor fits.</param>
    /// <param name="arguments">For each parameter of the constructor: a member's name, "Message", or null for the default value.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public RpcDeclaredError(
        [DynamicallyAccessedMembers(Constructors)] Type type, string name, RpcStatusCode status, ConstructorInfo? constructor, string?[] arguments)
    {
        Type = type;
        (Name, Status, _constructor, _arguments) = (name, status, constructor, arguments);
    }

    /// <summary>The exception's class.</summary>
    [DynamicallyAccessedMembers(Constructors)]
    public Type Type { get; }

    /// <summary>The name on the wire.</summary>
    public string Name { get; }

    /// <summary>The status of a call that ends with the error.</summary>
    public RpcStatusCode Status { get; }

    internal IReadOnlyList<ErrorMember> Members { get; private init; } = [];

    /// <summary>Called by generated code. Returns a copy with one more member.</summary>
    /// <typeparam name="T">The member's type.</typeparam>
    /// <param name="name">The name on the wire.</param>
    /// <param name="storage">The field or property.</param>
    /// <param name="isPublic">Whether the class shows the value under this name.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public RpcDeclaredError WithMember<T>(string name, MemberInfo? storage, bool isPublic) =>
        new(Type, Name, Status, _constructor, _arguments) { Members = [.. Members, new ErrorMember<T>(name, storage, isPublic)] };

    /// <summary>Runs the application's getters and converters, so it can throw anything.</summary>
    internal SerializedError Write(Exception error, IRpcSerializer serializer)
    {
        var stored = ExceptionState.GetMessage(error) ?? $"Exception of type '{error.GetType()}' was thrown.";
        var isExtended = error.Message != stored && error.Message.Contains(stored, StringComparison.Ordinal);
        return new(Name, Members.ToDictionary(static m => m.Name, m => m.Write(serializer, m.GetValue(error))), isExtended ? stored : null);
    }

    /// <summary>Runs the application's constructor and converters, so it can throw anything.</summary>
    internal Exception Read(IReadOnlyDictionary<string, byte[]> payloads, string message, string? baseMessage, IRpcSerializer serializer)
    {
        var received = Members.Where(m => payloads.ContainsKey(m.Name)).ToList();
        var arguments = received.Where(m => _arguments.Contains(m.Name)).ToDictionary(static m => m.Name, ValueOf);
        arguments[nameof(Exception.Message)] = baseMessage ?? message;
        var error = Create(arguments);

        // A constructor may change what it's given, and the server has sent the result of that.
        foreach (var member in received.Where(static m => m.CanSet))
        {
            member.SetValue(error, ValueOf(member));
        }

        if (received.Find(m => !m.CanSet && !m.Write(serializer, m.GetValue(error)).SequenceEqual(m.Write(serializer, ValueOf(m)))) is { } changed)
        {
            throw new RpcSerializationException($"The constructor of {Type} changes the value of {changed.Name}. Make it an auto-property.");
        }

        ExceptionState.SetMessage(error, message);
        if (baseMessage is not null && error.Message != message)
        {
            ExceptionState.SetMessage(error, baseMessage);
        }

        return error;

        object? ValueOf(ErrorMember member) => member.Read(serializer, payloads[member.Name]);
    }

    private Exception Create(Dictionary<string, object?> values)
    {
        if (_constructor is not null)
        {
            var arguments = _constructor.GetParameters().Zip(
                _arguments, (p, name) => name is not null && values.TryGetValue(name, out var value) ? value : p.HasDefaultValue ? System.Type.Missing : null);
            try
            {
                return (Exception)_constructor.Invoke([.. arguments]);
            }
            catch (TargetInvocationException) when (Members.All(static m => m.CanSet))
            {
                // It may refuse the default value of a member that an older server doesn't have. The members can be set without it.
            }
        }

        var error = (Exception)RuntimeHelpers.GetUninitializedObject(Type);
        ExceptionState.Initialize(error);
        return error;
    }
}
