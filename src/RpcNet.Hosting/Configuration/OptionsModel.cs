using System.Reflection;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Input;

namespace RpcNet.Hosting.Configuration;

/// <summary>The shape of the options: what keys there are and what each takes. Read from the options' properties.</summary>
internal sealed class OptionsModel
{
    /// <summary>The properties of each section's class. Naming the classes here makes the trimmer keep them.</summary>
    private static readonly Dictionary<Type, PropertyInfo[]> Sections = new PropertyInfo[][]
    {
        typeof(ClusterOptions).GetProperties(),
        typeof(RpcBalancingOptions).GetProperties(),
        typeof(RpcClientOptions).GetProperties(),
        typeof(RpcNetAcceptedAgentsOptions).GetProperties(),
        typeof(RpcNetAgentOptions).GetProperties(),
        typeof(RpcNetAuthorizationOptions).GetProperties(),
        typeof(RpcNetCanaryOptions).GetProperties(),
        typeof(RpcNetCertificateOptions).GetProperties(),
        typeof(RpcNetClusterCertificateOptions).GetProperties(),
        typeof(RpcNetConcurrencyLimitOptions).GetProperties(),
        typeof(RpcNetIdentityOptions).GetProperties(),
        typeof(RpcNetListenOptions).GetProperties(),
        typeof(RpcNetNamedServerOptions).GetProperties(),
        typeof(RpcNetOptions).GetProperties(),
        typeof(RpcNetServerOptions).GetProperties(),
        typeof(RpcNetTransportOptions).GetProperties(),
        typeof(RpcRetryOptions).GetProperties(),
    }.ToDictionary(static properties => properties[0].ReflectedType!);

    private readonly Dictionary<string, OptionsModel> _children = new(StringComparer.OrdinalIgnoreCase);

    private OptionsModel(string name, Type type, PropertyInfo? property)
    {
        Name = name;
        Type = Nullable.GetUnderlyingType(type) ?? type;
        Property = property;
        if (Type == typeof(string) || Type.IsPrimitive || Type.IsEnum || Type == typeof(TimeSpan))
        {
            Kind = OptionsKind.Value;
        }
        else if (ElementOf(Type, typeof(IDictionary<,>), 1) is { } value)
        {
            Kind = OptionsKind.Map;
            Element = new OptionsModel("<name>", value, property: null);
        }
        else if (ElementOf(Type, typeof(IList<>), 0) is { } item)
        {
            Kind = OptionsKind.List;
            Element = new OptionsModel("<index>", item, property: null);
        }
        else
        {
            Kind = OptionsKind.Section;
            var settings = Array.FindAll(Sections[Type], IsSetting);
            foreach (var member in settings.Where(p => p.DeclaringType != Type).Union(settings))
            {
                _children.Add(member.Name, new OptionsModel(member.Name, member.PropertyType, member));
            }
        }
    }

    /// <summary>The model of <see cref="RpcNetOptions"/>.</summary>
    public static OptionsModel Root { get; } = new(RpcNetOptions.SectionName, typeof(RpcNetOptions), property: null);

    public string Name { get; }

    public Type Type { get; }

    /// <summary>The property behind the key; null for the root and for elements.</summary>
    public PropertyInfo? Property { get; }

    public OptionsKind Kind { get; }

    /// <summary>What a map or a list holds.</summary>
    public OptionsModel? Element { get; }

    /// <summary>Whether the value is a number of bytes.</summary>
    public bool IsSize => (Type == typeof(int) || Type == typeof(long))
        && (Name.EndsWith("Bytes", StringComparison.Ordinal) || Name.EndsWith("Window", StringComparison.Ordinal));

    public IReadOnlyCollection<OptionsModel> Children => _children.Values;

    /// <summary>Returns the model of a value that no public property holds.</summary>
    public static OptionsModel Of(string name, Type type) => new(name, type, property: null);

    public OptionsModel? Find(string name) => _children.GetValueOrDefault(name);

    /// <summary>Reads a value. A password is taken as it is, since any character can be a part of it.</summary>
    public Reading<object> Read(string text) =>
        Type == typeof(string) ? new(Name == nameof(RpcNetIdentityOptions.Password) ? text : TypedText.Clean(text))
        : Type.IsEnum ? ChoiceText.ReadEnum(Type, text)
        : Type == typeof(bool) ? ChoiceText.ReadBoolean(text).Select<object>(static v => v)
        : Type == typeof(TimeSpan) ? DurationText.Read(text).Select<object>(static v => v)
        : Type == typeof(double) ? NumberText.ReadFraction(text).Select<object>(static v => v)
        : Type == typeof(long) ? SizeText.Read(text, long.MaxValue).Select<object>(static v => v)
        : (IsSize ? SizeText.Read(text) : NumberText.ReadWhole(text)).Select<object>(static v => (int)v);

    private static bool IsSetting(PropertyInfo property) =>
        property is { SetMethod: { IsPublic: true, IsStatic: false }, GetMethod.IsPublic: true }
        && !property.PropertyType.IsSubclassOf(typeof(Delegate));

    private static Type? ElementOf(Type type, Type definition, int argument) =>
        type.IsGenericType && type.GetGenericTypeDefinition() == definition ? type.GetGenericArguments()[argument] : null;
}

internal enum OptionsKind
{
    Value,
    Section,
    Map,
    List,
}
