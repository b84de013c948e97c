using System.Globalization;
using System.Reflection;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>
/// Decides which target a test of the <see cref="CallSuite"/> meets with each engine in CI. Give a new test the next
/// free number. A test keeps its number, so renaming or moving it doesn't change what CI covers.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TurnAttribute(int number) : Attribute
{
    public int Number => number;

    /// <summary>The rows of a theory get different turns, by their values.</summary>
    public static int Find(FoundTest test)
    {
        var turn = test.Method.GetCustomAttribute<TurnAttribute>()
            ?? throw new InvalidOperationException($"{test.Method.Name} needs a [Turn] with the next free number.");
        return turn.Number + test.Arguments.Sum(ToNumber);
    }

    private static int ToNumber(object? argument) => argument switch
    {
        Enum or bool => Convert.ToInt32(argument, CultureInfo.InvariantCulture),
        _ => Convert.ToString(argument, CultureInfo.InvariantCulture)!.Sum(static c => c),
    };
}
