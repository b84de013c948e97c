using RpcNet.Diagnostics;
using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>
/// RpcNet cannot start with the present settings. The message says which settings, their values, and what to do.
/// </summary>
/// <remarks>
/// Its text is the message alone: a stack trace tells nothing to the person who has to correct a setting.
/// <see cref="Exception.StackTrace"/> and <see cref="Exception.InnerException"/> are there for debuggers. Values that look like keys, tokens or
/// passwords are hidden, and an inner exception that repeats one is left out.
/// </remarks>
public sealed class RpcNetStartupException : Exception
{
    /// <summary>Creates the exception for one problem.</summary>
    public RpcNetStartupException(string problem, Exception? innerException = null)
        : this([problem], innerException)
    {
    }

    /// <summary>Creates the exception for several problems, all listed in the message.</summary>
    public RpcNetStartupException(IReadOnlyList<string> problems, Exception? innerException = null)
        : base(Text(problems), HasSecret(innerException) ? null : innerException) => Problems = [.. problems.Select(Clean)];

    /// <summary>Each problem, naming the key, its value and what is accepted.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <inheritdoc/>
    public override string ToString() => $"RpcNet cannot start. {Message}";

    private static string Clean(string? problem) => OutputText.Escape(InputSecrets.HideSuspected(problem ?? ""), int.MaxValue);

    private static bool HasSecret(Exception? e) => e is not null && (InputSecrets.HideSuspected(e.Message) != e.Message || HasSecret(e.InnerException));

    private static string Text(IReadOnlyList<string> problems)
    {
        ArgumentNullException.ThrowIfNull(problems);
        return problems.Count == 1
            ? Clean(problems[0])
            : $"{problems.Count} problems:{string.Concat(problems.Select(static p => $"{Environment.NewLine}  - {Clean(p)}"))}";
    }
}
