using System.CommandLine;
using System.CommandLine.Parsing;
using System.Numerics;

namespace RpcNet.Cli.Commands;

internal static class OptionRanges
{
    /// <summary>Refuses numbers outside of a range, and values that aren't numbers.</summary>
    public static void AcceptRange<T>(this Option<T> option, T min, T max, string unit = "")
        where T : struct, INumber<T> => option.Validators.Add(result =>
        {
            if (result.Tokens.Count > 0 && !(Read<T>(result) is { } value && value >= min && value <= max))
            {
                result.AddError(FormattableString.Invariant($"{option.Name} must be from {min} to {max} {unit}").TrimEnd() + ".");
            }
        });

    private static T? Read<T>(OptionResult result)
        where T : struct
    {
        try
        {
            return result.GetValueOrDefault<T>();
        }
        catch (InvalidOperationException)
        {
            // Validators run before the parser reports values that it can't convert.
            return null;
        }
    }
}
