using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using PolyType.Abstractions;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>Decides which members of one type an HTTP caller can set, and how the object is built from them.</summary>
/// <param name="shape">The type.</param>
/// <param name="isReadByLibrary">Whether Nerdbank.MessagePack reads it from its shape, instead of generated code.</param>
/// <param name="logger">For members that are ignored.</param>
internal sealed partial class ObjectInput(IObjectTypeShape shape, bool isReadByLibrary, ILogger logger)
{
    private readonly SettableMembers _settable = new(shape.Type);

    /// <summary>Protobuf's lists have no setters, and .NET's own types guard nothing of the application.</summary>
    private readonly bool _isOpen = MessageRegistry.FindAs<IProtobufCodec>(shape.Type) is not null
        || shape.Type.Namespace?.Split('.')[0] == "System";

    /// <summary>Null if the shape is PolyType's, and the library reads that.</summary>
    private readonly IObjectCodec? _receiver = isReadByLibrary && shape.Provider is not MessageShapes
        ? null
        : MessageRegistry.FindAs<IObjectCodec>(shape.Type) ?? MessageShapes.UnionOf(shape.Type)?.BaseCodec;

    public Type Type => shape.Type;

    /// <summary>The members that RpcNet passes to a constructor, by their names in C#.</summary>
    private IEnumerable<string> OwnParameters => (shape.Constructor?.Parameters ?? [])
        .Where(static p => p.Kind == ParameterKind.MethodParameter)
        .Select(p => FormBuilder.FindDeclaration(Type, p.Name)?.Name ?? p.Name);

    private bool HasCallbacks => Type.IsAssignableTo(typeof(IJsonOnDeserializing)) || Type.IsAssignableTo(typeof(IJsonOnDeserialized));

    /// <summary>Whether the type has code that System.Text.Json runs, and that RpcNet's receiver may skip or undo.</summary>
    private bool HasCodeForInput => HasCallbacks || _receiver is { CorrectsMembers: true };

    public bool CanSet(IPropertyShape property) => CanSet(property.Name);

    /// <summary>Returns what makes a request give the object that System.Text.Json would build; null if it does so anyway.</summary>
    /// <param name="members">The members of the object's form.</param>
    /// <param name="createAccess">Gives access to their values.</param>
    public ObjectForm.Completion? FindCompletion(JsonMember[] members, Func<IObjectCodec?, MemberValue[]> createAccess)
    {
        if (_isOpen)
        {
            return null;
        }

        var constructor = _settable.Constructor;
        if (constructor is null && !(Type.IsValueType && !OwnParameters.Any()))
        {
            var isGuarded = HasCodeForInput || Array.Exists(members, static m => m.OnIgnored is not null);
            var refusal = $"{Type.Name} guards its members, and has no constructor for JSON. It needs [JsonConstructor].";
            return isGuarded ? (_, position, payload) => throw payload.Error(position, refusal) : null;
        }

        var names = (constructor?.GetParameters() ?? []).Select(static p => p.Name!).ToHashSet(StringComparer.OrdinalIgnoreCase);
        names.SymmetricExceptWith(OwnParameters);
        if (names.Count == 0 && !HasCodeForInput)
        {
            return null;
        }

        var delivery = Delivery.Object;
        if (isReadByLibrary)
        {
            delivery = names.Count > 0 || HasCallbacks ? Delivery.AllMembers : Delivery.GivenMembers;
        }

        return new JsonConstruction(shape, constructor, members, createAccess(_receiver), delivery).Complete;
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
