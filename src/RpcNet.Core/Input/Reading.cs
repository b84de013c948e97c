using System.Diagnostics.CodeAnalysis;

namespace RpcNet.Input;

/// <summary>The value of a text, or why it has none.</summary>
/// <param name="Value">The value; the default if there's a problem.</param>
/// <param name="Problem">Why the text can't be read, such as "must be a number"; null if it can. It has no final period.</param>
/// <param name="Warning">Why the value may not be what was meant; null if there's no doubt. It has no final period.</param>
internal readonly record struct Reading<T>(T Value, string? Problem = null, string? Warning = null)
{
    [MemberNotNullWhen(false, nameof(Problem))]
    public bool IsValid => Problem is null;

    /// <summary>Converts the value, and keeps the problem and the warning.</summary>
    public Reading<TResult> Select<TResult>(Func<T, TResult> convert) => new(IsValid ? convert(Value) : default!, Problem, Warning);
}

/// <summary>Creates readings.</summary>
internal static class Reading
{
    public static Reading<T> Refuse<T>(string problem) => new(default!, problem);
}
