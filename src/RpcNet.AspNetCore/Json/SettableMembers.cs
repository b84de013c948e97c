using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using PolyType;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// Says which members of a type an HTTP caller can set: those that System.Text.Json would set. RpcNet's own callers restore a whole
/// object, but applications rely on a private setter to keep strangers from choosing a role or a price.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only MapRpcService leads here, and it warns.")]
[UnconditionalSuppressMessage("Trimming", "IL2080", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class SettableMembers(Type type)
{
    private readonly ConstructorInfo? _constructor = FindConstructor(type);

    /// <summary>Whether System.Text.Json can create the type. If it can't, it fails instead of ignoring members.</summary>
    public bool HasConstructor => _constructor is not null;

    /// <summary>Whether the type's defaults come from a constructor that needs no values.</summary>
    public bool HasEmptyConstructor => _constructor?.GetParameters() is [];

    /// <param name="member">The property or field; null if it's unknown.</param>
    /// <param name="name">The member's name in C#.</param>
    public bool Contains(MemberInfo? member, string name)
    {
        if (_constructor?.GetParameters().Any(p => name.Equals(p.Name, StringComparison.OrdinalIgnoreCase)) == true)
        {
            return true;
        }

        var isIncluded = member?.IsDefined(typeof(JsonIncludeAttribute)) == true;
        return member switch
        {
            PropertyInfo { SetMethod: { } setter } when setter.IsPublic || isIncluded => true,
            PropertyInfo property => (property.GetMethod?.IsPublic == true || isIncluded) && IsPopulated(property, property.PropertyType),
            FieldInfo field => (field.IsPublic || isIncluded) && (!field.IsInitOnly || IsPopulated(field, field.FieldType)),
            _ => false,
        };
    }

    /// <summary>Returns what a member of a new object holds. That can differ for each object, as an id does.</summary>
    public object? ReadInitialValue(MemberInfo member)
    {
        var created = _constructor!.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, parameters: null, culture: null);
        return member is PropertyInfo property ? property.GetValue(created) : ((FieldInfo)member).GetValue(created);
    }

    /// <remarks>
    /// System.Text.Json creates a struct without its only constructor, and loses all values. Here, structs follow the rule of classes.
    /// </remarks>
    private static ConstructorInfo? FindConstructor(Type type)
    {
        var all = type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        var open = Array.FindAll(all, static c => c.IsPublic);
        return Array.Find(all, static c => c.IsDefined(typeof(JsonConstructorAttribute)))
            ?? Array.Find(open, static c => c.GetParameters().Length == 0)
            ?? (open is [var only] ? only : Array.Find(open, static c => c.IsDefined(typeof(ConstructorShapeAttribute))));
    }

    /// <summary>Whether the application lets JSON fill the collection or object that a member already holds.</summary>
    private bool IsPopulated(MemberInfo member, Type held)
    {
        var stated = member.GetCustomAttribute<JsonObjectCreationHandlingAttribute>()
            ?? type.GetCustomAttribute<JsonObjectCreationHandlingAttribute>();
        return stated?.Handling == JsonObjectCreationHandling.Populate && CanBeFilled(held);
    }

    private static bool CanBeFilled(Type held)
    {
        if (held.IsValueType || held.IsArray || held == typeof(string) || held.Namespace == "System.Collections.Immutable")
        {
            return false;
        }

        var isCollection = typeof(System.Collections.IEnumerable).IsAssignableFrom(held);
        return !isCollection || held.GetInterfaces().Append(held).Any(static i => i.Name == typeof(ICollection<>).Name);
    }
}
