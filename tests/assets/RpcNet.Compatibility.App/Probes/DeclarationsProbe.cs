using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Log events, defaults of options, and the variables that stand for settings.</summary>
internal static class DeclarationsProbe
{
    public static void Run()
    {
        foreach (var type in Product.Types)
        {
            AddEvents(type);
            if (type.IsVisible)
            {
                AddDefaults(type);
            }
        }

        foreach (var role in (string[])["director", "worker"])
        {
            var aliases = new ConfigurationBuilder().AddRpcNetEnvironmentAliases(role, getVariable: static name => name).Build();
            foreach (var (key, variable) in aliases.AsEnumerable().Where(static alias => alias.Value is not null))
            {
                Facts.Add("variable", $"{variable} sets {key} of a {role}");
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
                Facts.Add("default", $"{type}.{property.Name} = {value ?? "null"}");
            }
        }
    }
}
