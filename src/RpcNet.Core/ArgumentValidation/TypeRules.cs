using System.Collections;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using RpcNet.Messages;

namespace RpcNet.ArgumentValidation;

/// <summary>A property or field that has rules, or whose value may have some.</summary>
/// <param name="HasNestedRules">False also for computed values, which aren't the caller's and may never end.</param>
/// <param name="IsOnlyInJson">Whether a caller can set the member only within a type that travels as JSON.</param>
internal sealed record MemberRules(ValueRules Rules, Func<object, object?> GetValue, bool HasNestedRules, bool IsOnlyInJson);

/// <summary>The rules of one type, read by reflection. Immutable.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = RuleCatalog.Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = RuleCatalog.Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = RuleCatalog.Kept)]
internal sealed class TypeRules
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public TypeRules(Type type)
    {
        Own = new(type.Name, IsOfTheFramework(type) ? [] : [.. InterfacesOf(type).Prepend(type).SelectMany(static t => t.GetCustomAttributes())]);
        Members = [.. FindMembers(type)];
        GetItems = FindItems(type);
        IsJson = TravelsAsJson(type) || InterfacesOf(type).Any(TravelsAsJson);
        if (Is(type, typeof(KeyValuePair<,>)))
        {
            var (key, value) = (type.GetProperty("Key") ?? throw RuleCatalog.Trimmed(type), type.GetProperty("Value") ?? throw RuleCatalog.Trimmed(type));
            GetPair = pair => (key.GetValue(pair), value.GetValue(pair));
        }
    }

    /// <summary>The attributes of the type itself.</summary>
    public ValueRules Own { get; }

    public MemberRules[] Members { get; }

    /// <summary>Whether [RpcJson] applies to the type, and so to everything in it.</summary>
    public bool IsJson { get; }

    /// <summary>Null unless the type is a collection whose items may have rules.</summary>
    public Func<object, IEnumerable>? GetItems { get; }

    /// <summary>Null unless the type is an entry of a dictionary.</summary>
    public Func<object, (object? Key, object? Value)>? GetPair { get; }

    /// <remarks>Protobuf's collections count too. They have no rules, and a trimmed application doesn't keep their private views.</remarks>
    public static bool IsOfTheFramework(Type type) => type.IsArray
        || type.Namespace is "System" or "Google.Protobuf" or "Google.Protobuf.Collections"
        || type.Namespace?.StartsWith("System.", StringComparison.Ordinal) == true;

    /// <summary>False if a value of this declared type consists of the framework's types only, such as a list of strings.</summary>
    public static bool MayHaveRules(Type type) =>
        type.IsArray ? MayHaveRules(type.GetElementType()!)
        : !IsOfTheFramework(type) ? !type.IsEnum
        : type.IsGenericType ? type.GenericTypeArguments.Any(MayHaveRules)
        : type == typeof(object) || type.IsInterface || type.Namespace == "System.Collections";

    private static bool TravelsAsJson(Type? type) =>
        type is not null && (MessageRegistry.FindAs<IJsonTextCodec>(type) is not null || TravelsAsJson(type.BaseType));

    private static Func<object, IEnumerable>? FindItems(Type type)
    {
        if (!MayHaveRules(type))
        {
            return null;
        }

        if (Is(type, typeof(Memory<>)) || Is(type, typeof(ReadOnlyMemory<>)))
        {
            var toArray = type.GetMethod("ToArray") ?? throw RuleCatalog.Trimmed(type);
            return memory => (IEnumerable)toArray.Invoke(memory, null)!;
        }

        if (!typeof(IEnumerable).IsAssignableFrom(type))
        {
            return null;
        }

        // The default ImmutableArray and ArraySegment can't be enumerated.
        var unset = type.IsValueType && IsOfTheFramework(type) ? RuntimeHelpers.GetUninitializedObject(type) : null;
        return items => unset?.Equals(items) == true ? Array.Empty<object>() : (IEnumerable)items;
    }

    private static IEnumerable<MemberRules> FindMembers(Type type)
    {
        var hierarchy = new List<Type>();
        for (var t = type; t is not null && !IsOfTheFramework(t); t = t.BaseType)
        {
            hierarchy.Add(t);
        }

        var parameters = hierarchy.SelectMany(static t => t.GetConstructors(Declared)).SelectMany(static c => c.GetParameters())
            .ToLookup(static p => p.Name ?? "", StringComparer.OrdinalIgnoreCase);
        var all = hierarchy.SelectMany(DataOf).ToList();

        // A rule of a property can also be on its backing field, on an interface, or in a class that [MetadataType] names.
        var related = hierarchy.Select(static t => t.GetCustomAttribute<MetadataTypeAttribute>(inherit: false)?.MetadataClassType).OfType<Type>()
            .Concat(InterfacesOf(type)).SelectMany(DataOf).Concat(all.Where(IsGenerated)).ToLookup(static m => IsGenerated(m) ? m.Name.Split('<', '>')[1] : m.Name);
        var members = all.Where(static m => !IsGenerated(m) && TypeOf(m) is { IsByRefLike: false, IsPointer: false }).DistinctBy(static m => m.Name);

        // Computed properties come last, since they may fail if the others are invalid.
        foreach (var member in members.OrderByDescending(IsStored))
        {
            Attribute[] attributes =
            [
                .. related[member.Name].Prepend(member).SelectMany(static m => Attribute.GetCustomAttributes(m, inherit: true)),
                .. parameters[member.Name].Where(p => IsPublic(member) && AreRelated(p.ParameterType, TypeOf(member))).SelectMany(static p => p.GetCustomAttributes()),
            ];
            var rules = new ValueRules(member.Name, attributes);
            var isSent = IsPublic(member) || attributes.Any(static a => a is DataMemberAttribute or PolyType.PropertyShapeAttribute || a.GetType().Name is "KeyAttribute" or "JsonIncludeAttribute");
            var hasNestedRules = isSent && IsStored(member) && MayHaveRules(TypeOf(member));
            var isIgnored = IgnoredMembers.IsIgnored(member, attributes);
            var isInJson = isSent && IsStored(member) && !IgnoredMembers.IsIgnoredInJson(attributes);
            if (!rules.IsSkipped && (!isIgnored || isInJson) && (hasNestedRules || rules.Attributes.Length > 0))
            {
                Func<object, object?> getValue = member is FieldInfo field ? field.GetValue : ((PropertyInfo)member).GetValue;
                yield return new(rules, getValue, hasNestedRules, IsOnlyInJson: isIgnored);
            }
        }

        bool IsStored(MemberInfo member) => member is not PropertyInfo { CanWrite: false } property || parameters.Contains(member.Name)
            || related[member.Name].Any(IsGenerated)
            || all.OfType<FieldInfo>().Any(field => IsBehind(field, property));
    }

    /// <summary>Whether a property without a setter may show a private field: it has the field's name, or its type.</summary>
    /// <remarks>A property that returns more objects of its own class, such as a copy, needs the name.</remarks>
    private static bool IsBehind(FieldInfo field, PropertyInfo property) => !field.IsPublic && !field.Name.EndsWith("BackingField", StringComparison.Ordinal)
        && (string.Equals(field.Name.Split('_')[^1], property.Name, StringComparison.OrdinalIgnoreCase)
            || (field.FieldType != typeof(object) && property.PropertyType != property.DeclaringType && MayHaveRules(field.FieldType)
                && AreRelated(field.FieldType, property.PropertyType)));

    /// <summary>Whether a value of one type can be shown as the other.</summary>
    private static bool AreRelated(Type a, Type b) => a.IsAssignableFrom(b) || b.IsAssignableFrom(a) || (IsCollection(a) && IsCollection(b));

    private static bool IsCollection(Type type) => type != typeof(string) && typeof(IEnumerable).IsAssignableFrom(type);

    private static IEnumerable<Type> InterfacesOf(Type type) => type.GetInterfaces().Where(static i => !IsOfTheFramework(i));

    private static IEnumerable<MemberInfo> DataOf(Type type) =>
        type.GetProperties(Declared).Where(static p => p.CanRead && p.GetIndexParameters().Length == 0).Concat<MemberInfo>(type.GetFields(Declared));

    private static bool IsGenerated(MemberInfo member) => member.Name.StartsWith('<');

    private static bool IsPublic(MemberInfo member) => member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true };

    private static Type TypeOf(MemberInfo member) => member is FieldInfo field ? field.FieldType : ((PropertyInfo)member).PropertyType;

    private static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;
}
