using System.CommandLine;
using System.CommandLine.Parsing;
using RpcNet.Input;

namespace RpcNet.Cli.Commands;

/// <summary>Lets options take values as settings do. Each refusal names the option, the value and what's accepted.</summary>
internal static class OptionParsers
{
    /// <summary>Takes a whole number in a range.</summary>
    public static void AcceptRange(this Option<int> option, int min, int max) => option.CustomParser = result =>
        (int)option.Read(result, text => NumberText.ReadWhole(text, long.MinValue, long.MaxValue).Within(min, max));

    /// <summary>Takes several items in each value, as in <c>--host a,b</c>.</summary>
    public static void AcceptLists(this Option<string[]> option) => option.CustomParser = static result =>
        [.. result.Tokens.SelectMany(static token => ListText.Split(token.Value))];

    /// <summary>Reads the value of an option, and reports a problem as an error of the command line.</summary>
    public static T Read<T>(this Option option, ArgumentResult result, Func<string, Reading<T>> read)
    {
        var text = result.Tokens is [.., var last] ? last.Value : "";
        var reading = read(text);
        if (!reading.IsValid)
        {
            result.AddError($"{option.Name} {reading.Problem}. The value is '{text}'.");
        }

        return reading.Value;
    }

    /// <summary>Refuses a value outside of a range.</summary>
    public static Reading<T> Within<T>(this Reading<T> reading, T min, T max, string unit = "")
        where T : IComparable<T> => !reading.IsValid || (reading.Value.CompareTo(min) >= 0 && reading.Value.CompareTo(max) <= 0)
        ? reading
        : Reading.Refuse<T>(FormattableString.Invariant($"must be from {min} to {max} {unit}").TrimEnd());
}
