using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using PolyType;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// Says which members of a type an HTTP caller can set: those that System.Text.Json would set. RpcNet's own callers restore a whole
/// object, but applications rely on a private setter to keep strangers from choosing a role or a price.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class SettableMembers(Type type)
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The constructor that System.Text.Json calls; null if it finds none.</summary>
    public ConstructorInfo? Constructor { get; } = FindConstructor(type);

    /// <summary>Whether a caller can choose a derived type. Without a discriminator, System.Text.Json only writes the type.</summary>
    public static bool CanChoose(Type baseType, Type derived)
    {
        var isListedForCalls = baseType.IsDefined(typeof(DerivedTypeShapeAttribute), inherit: false)
            || baseType.IsDefined(typeof(KnownTypeAttribute), inherit: false);
        return baseType.IsAbstract || isListedForCalls || !baseType.GetCustomAttributes<JsonDerivedTypeAttribute>()
            .Any(listed => listed.DerivedType == derived && listed.TypeDiscriminator is null);
    }

    /// <param name="member">The property or field; null if it's unknown.</param>
    /// <param name="name">The member's name in C#.</param>
    public bool Contains(MemberInfo? member, string name)
    {
        if (Constructor?.GetParameters().Any(p => name.Equals(p.Name, StringComparison.OrdinalIgnoreCase)) == true)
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

    /// <remarks>
    /// System.Text.Json creates a struct without its only constructor, and loses all values. Here, structs follow the rule of classes.
    /// </remarks>
    private static ConstructorInfo? FindConstructor(Type type)
    {
        var all = type.GetConstructors(Instance);
        var open = Array.FindAll(all, static c => c.IsPublic);
        return Array.Find(all, static c => c.IsDefined(typeof(JsonConstructorAttribute)))
            ?? Array.Find(open, static c => c.GetParameters().Length == 0)
            ?? (open is [var only] && CanCall(only) ? only : Array.Find(open, static c => c.IsDefined(typeof(ConstructorShapeAttribute))));

        // Only a member can give a parameter its value.
        bool CanCall(ConstructorInfo constructor) => Array.TrueForAll(
            constructor.GetParameters(), p => p.HasDefaultValue || type.GetMember(p.Name!, Instance | BindingFlags.IgnoreCase).Length > 0);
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
