using Microsoft.Extensions.Logging;
using PolyType.Abstractions;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>Decides what becomes of the members of one type that an HTTP caller can't set.</summary>
internal sealed partial class ObjectInput(IObjectTypeShape shape, ILogger logger)
{
    private readonly SettableMembers _settable = new(shape.Type);

    /// <summary>Protobuf's lists have no setters, and .NET's own types guard nothing of the application.</summary>
    private readonly bool _isOpen = MessageRegistry.FindAs<IProtobufCodec>(shape.Type) is not null
        || shape.Type.Namespace?.Split('.')[0] == "System";

    private bool? _takesOthers;

    public Type Type => shape.Type;

    public bool CanSet(IPropertyShape property) => CanSet(property.Name);

    /// <summary>
    /// RpcNet may call a constructor that takes members which the caller can't set. They get the values that the empty constructor
    /// gives them, as in System.Text.Json.
    /// </summary>
    /// <returns>Null if the member needs no such value.</returns>
    public Func<byte[]?>? FindInitialValue(IPropertyShape property)
    {
        _takesOthers ??= shape.Constructor?.Parameters.Any(p => !CanSet(p.Name)) == true;
        if (!_takesOthers.Value || !_settable.HasEmptyConstructor || CanSet(property)
            || FormBuilder.FindDeclaration(Type, property.Name) is not { } member)
        {
            return null;
        }

        var scope = MessageScope.Current;
        return () =>
        {
            using var entered = MessageScope.Enter(scope);
            return _settable.ReadInitialValue(member) is { } value ? (byte[]?)property.PropertyType.Invoke(new Serializer(), value) : null;
        };
    }

    /// <inheritdoc cref="JsonForms.JsonMember.OnIgnored"/>
    public Func<string?> CreateNotice(IPropertyShape property)
    {
        var hasLogged = false;
        return () =>
        {
            if (!Interlocked.Exchange(ref hasLogged, true))
            {
                LogIgnored(logger, Type.Name, property.Name);
            }

            return _settable.HasConstructor ? null : "The value can't be set, because its type has no constructor for JSON.";
        };
    }

    private bool CanSet(string name)
    {
        var member = FormBuilder.FindDeclaration(Type, name);
        return _isOpen || _settable.Contains(member, member?.Name ?? name);
    }

    [LoggerMessage(
        6006,
        LogLevel.Warning,
        "An HTTP request has a value for {Type}.{Member}, which HTTP callers can't set. To accept it, add [JsonInclude], [JsonConstructor] "
        + "or [JsonObjectCreationHandling(Populate)]. To ignore it silently, add [JsonIgnore(Condition = WhenReading)]")]
    private static partial void LogIgnored(ILogger logger, string type, string member);

    private sealed class Serializer : ITypeShapeFunc
    {
        public object? Invoke<T>(PolyType.ITypeShape<T> typeShape, object? state = null) => FormBuilder.Serialize((T)state!);
    }
}
