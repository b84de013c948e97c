using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Event ids, defaults of options, and the parts of the API that the SDK's ApiCompat doesn't compare.</summary>
internal static class DeclarationsProbe
{
    public static void Run()
    {
        foreach (var type in Product.Types)
        {
            AddEvents(type);
            if (type.IsVisible && !type.IsDefined(typeof(CompilerGeneratedAttribute)))
            {
                AddObligations(type);
                AddMembers(type);
                AddDefaults(type);
            }
        }

        foreach (var role in (string[])["director", "worker"])
        {
            var aliases = new ConfigurationBuilder().AddRpcNetEnvironmentAliases(role, getVariable: static name => name).Build();
            foreach (var (key, variable) in aliases.AsEnumerable().Where(static alias => alias.Value is not null))
            {
                Facts.Add("option", $"{variable} sets {key} of a {role}");
            }
        }
    }

    private static void AddEvents(Type type)
    {
        foreach (var method in type.GetMethods(Product.AllMembers))
        {
            if (method.GetCustomAttribute<LoggerMessageAttribute>() is { } log)
            {
                Facts.Add("event", $"{log.EventId} is {log.EventName ?? method.Name} at {log.Level}");
                foreach (Match property in Regex.Matches(log.Message, @"\{(\w+)"))
                {
                    Facts.Add("event", $"{log.EventId} has the property {property.Groups[1]}");
                }
            }
        }
    }

    /// <summary>What users must write is one fact for the whole type, so that an addition makes it false.</summary>
    private static void AddObligations(Type type)
    {
        Add("set", type.GetMembers().Where(static member => member is not Type && member.IsDefined(typeof(RequiredMemberAttribute))));
        if (type.IsInterface)
        {
            Add("implement", type.GetMethods(Product.AllMembers).Where(static method => method.IsAbstract));
        }

        void Add(string verb, IEnumerable<MemberInfo> members) =>
            Facts.Add("api", $"users of {type} must {verb} [{string.Join(", ", members.Select(static member => member.Name).Order())}]");
    }

    private static void AddMembers(Type type)
    {
        if (IsUsable(type))
        {
            Facts.Add("api", $"{type} is a {(type.IsValueType ? "value" : "reference")} type");
        }

        foreach (var member in type.GetMembers(Product.AllMembers | BindingFlags.FlattenHierarchy).Where(IsUsable))
        {
            foreach (var trait in GetTraits(member))
            {
                Facts.Add("api", $"{type}: {member} {trait}");
            }
        }
    }

    private static bool IsUsable(MemberInfo member) => member.GetCustomAttribute<ObsoleteAttribute>() is not { IsError: true };

    private static IEnumerable<string> GetTraits(MemberInfo member)
    {
        // The highest version of a protocol is meant to grow.
        if (member is FieldInfo { IsPublic: true, IsLiteral: true, Name: not "MaxVersion" } constant)
        {
            yield return $"= {constant.GetRawConstantValue()}";
        }

        if (member is PropertyInfo property && property.GetAccessors().Length > 0)
        {
            yield return "is a property";
            if (property.GetSetMethod() is { } setter)
            {
                yield return setter.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit)) ? "has init" : "has set";
            }
        }

        if (member is not MethodBase method || !(method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly))
        {
            yield break;
        }

        yield return method.IsStatic ? "is static" : "isn't static";
        if (method.IsDefined(typeof(ExtensionAttribute)))
        {
            yield return "is an extension";
        }

        foreach (var parameter in method.GetParameters())
        {
            if (parameter.HasDefaultValue)
            {
                yield return $"has {parameter.Name} = {parameter.RawDefaultValue ?? "default"}";
            }
            else if (parameter.IsDefined(typeof(ParamArrayAttribute)) || parameter.IsDefined(typeof(ParamCollectionAttribute)))
            {
                yield return $"has params {parameter.Name}";
            }
        }
    }

    private static void AddDefaults(Type type)
    {
        if (!type.Name.EndsWith("Options", StringComparison.Ordinal) || type.GetConstructor([])?.Invoke(null) is not { } options)
        {
            return;
        }

        foreach (var property in type.GetProperties().Where(static property => property.CanWrite))
        {
            if (property.GetValue(options) is (null or string or ValueType) and var value)
            {
                Facts.Add("option", $"{type}.{property.Name} = {value ?? "null"}");
            }
        }
    }
}
