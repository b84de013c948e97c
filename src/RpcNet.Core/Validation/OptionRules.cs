using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;

namespace RpcNet.Validation;

/// <summary>Checks options against the rules in their attributes.</summary>
internal static class OptionRules
{
    private const DynamicallyAccessedMemberTypes Properties = DynamicallyAccessedMemberTypes.PublicProperties;

    /// <summary>Returns a message for each wrong value. It names the option, the value and the rule.</summary>
    /// <param name="options">The options.</param>
    /// <param name="section">The configuration section that the options have.</param>
    public static IEnumerable<string> Check<[DynamicallyAccessedMembers(Properties)] T>(T options, string section)
        where T : class => FindWrong(options).Select(w => Explain($"{section}:{w.Option.Name}", w.Value, w.Rule));

    /// <summary>Checks options that only code sets.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A value is wrong. The message names the option, the value and the rule.</exception>
    public static void ThrowIfWrong<[DynamicallyAccessedMembers(Properties)] T>(T options)
        where T : class
    {
        foreach (var (option, value, rule) in FindWrong(options))
        {
            throw new ArgumentOutOfRangeException(option.Name, Explain($"{typeof(T).Name}.{option.Name}", value, rule));
        }
    }

    /// <summary>"Key = 'value': must be …"</summary>
    public static string Explain(string key, object? value, string rule) =>
        InputSecrets.HideSuspected($"{key} = '{Convert.ToString(value, CultureInfo.InvariantCulture)}': {rule}.");

    private static IEnumerable<(PropertyInfo Option, object Value, string Rule)> FindWrong<[DynamicallyAccessedMembers(Properties)] T>(T options)
    {
        foreach (var (option, rule) in RulesOf<T>.All)
        {
            if (option.GetValue(options) is { } value && !rule.Allows(value))
            {
                yield return (option, value, rule.Describe(value.GetType()));
            }
        }
    }

    private static class RulesOf<[DynamicallyAccessedMembers(Properties)] T>
    {
        public static readonly (PropertyInfo Option, OptionRuleAttribute Rule)[] All =
        [
            .. from option in typeof(T).GetProperties()
               let rule = option.GetCustomAttribute<OptionRuleAttribute>()
               where rule is not null
               select (option, rule),
        ];
    }
}
