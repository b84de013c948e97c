using Microsoft.Extensions.Logging;
using PolyType;
using PolyType.Abstractions;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>Decides what becomes of the members of one type that an HTTP caller can't set.</summary>
internal sealed partial class ObjectInput(IObjectTypeShape shape, ILogger logger)
{
    private readonly SettableMembers _settable = new(shape.Type);

    /// <summary>Protobuf's lists have no setters, and .NET's own types guard nothing of the application.</summary>
    private readonly bool _isOpen = MessageRegistry.FindAs<IProtobufCodec>(shape.Type) is not null
        || shape.Type.Namespace?.Split('.')[0] == "System";

    public Type Type => shape.Type;

    /// <summary>The members that RpcNet passes to a constructor, by their names in C#.</summary>
    private IEnumerable<string> OwnParameters => (shape.Constructor?.Parameters ?? [])
        .Where(static p => p.Kind == ParameterKind.MethodParameter)
        .Select(p => FormBuilder.FindDeclaration(Type, p.Name)?.Name ?? p.Name);

    public bool CanSet(IPropertyShape property) => CanSet(property.Name);

    /// <summary>Returns what must happen before RpcNet creates the object with its own choice of constructor; usually nothing.</summary>
    /// <param name="members">The members of the object's form.</param>
    /// <param name="types">Their types.</param>
    public ObjectForm.Completion? FindCompletion(JsonMember[] members, ITypeShape[] types)
    {
        if (_isOpen || Array.TrueForAll(members, static m => m.OnIgnored is null))
        {
            return null;
        }

        if (_settable.Constructor is not { } constructor)
        {
            var isPlainStruct = Type.IsValueType && !OwnParameters.Any();
            var refusal = $"{Type.Name} has members that can't be set, and no constructor for JSON. It needs [JsonConstructor].";
            return isPlainStruct ? null : (_, position, payload) => throw payload.Error(position, refusal);
        }

        var names = constructor.GetParameters().Select(static p => p.Name!).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return names.SetEquals(OwnParameters) ? null : new JsonConstruction(constructor, members, types).Complete;
    }

    /// <inheritdoc cref="JsonMember.OnIgnored"/>
    public Action CreateNotice(IPropertyShape property)
    {
        var hasLogged = false;
        return () =>
        {
            if (!Interlocked.Exchange(ref hasLogged, true))
            {
                LogIgnored(logger, Type.Name, property.Name);
            }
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
}
