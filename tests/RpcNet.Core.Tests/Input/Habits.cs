using System.Globalization;

namespace RpcNet.Core.Tests.Input;

/// <summary>What shells, editors and cultures do to a value.</summary>
internal static class Habits
{
    private static readonly string[] Surroundings = ["{0}", "{0}\r", "{0}\n", "{0}\r\n", " {0} ", "\t{0}", "\uFEFF{0}", "{0}\u00A0", "\"{0}\"", "'{0}'", "\"{0}\"\r", "“{0}”"];

    public static T Pick<T>(this Random random, params T[] choices) => choices[random.Next(choices.Length)];

    public static string Surround(this Random random, string text) => random.Pick(Surroundings).Replace("{0}", text, StringComparison.Ordinal);

    /// <summary>Runs a check with 2,000 seeds, in several cultures.</summary>
    public static void Check(Action<Random> check)
    {
        var comma = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        (comma.NumberFormat.NumberDecimalSeparator, comma.NumberFormat.NumberGroupSeparator, comma.NumberFormat.NegativeSign) = (",", ".", "−");
        var before = CultureInfo.CurrentCulture;
        try
        {
            for (var seed = 0; seed < 2000; seed++)
            {
                CultureInfo.CurrentCulture = seed % 2 == 0 ? comma : CultureInfo.InvariantCulture;
                check(new Random(seed));
            }
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    public static string Invariant(this IFormattable value, string? format = null) => value.ToString(format, CultureInfo.InvariantCulture);
}
