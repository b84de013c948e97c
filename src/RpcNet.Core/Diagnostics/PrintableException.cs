using System.Diagnostics.CodeAnalysis;

namespace RpcNet.Diagnostics;

/// <summary>Stands in for an exception whose text isn't printable. It shows the original's type, stack trace and causes.</summary>
internal sealed class PrintableException : Exception
{
    private const int MaxDepth = 32;

    private readonly Exception[] _causes;

    private PrintableException(Exception original, Exception[] causes)
        : base($"{original.GetType()}: {RpcText.ToPrintable(original.Message)}", causes.FirstOrDefault())
    {
        _causes = causes;
        HResult = original.HResult;
        StackTrace = original.StackTrace is { } trace ? string.Join(Environment.NewLine, SplitLines(trace).Select(static l => RpcText.ToPrintable(l))) : null;
    }

    public override string? StackTrace { get; }

    /// <summary>Returns the exception itself if it's printable, since log sinks group by type and read properties.</summary>
    [return: NotNullIfNotNull(nameof(exception))]
    public static Exception? Of(Exception? exception) =>
        exception is null || (HasPrintableMessages(exception, MaxDepth) && SplitLines(exception.ToString()).All(IsPrintable))
            ? exception
            : Copy(exception, MaxDepth);

    public override string ToString() => string.Join(
        Environment.NewLine,
        _causes.Select(static c => $" ---> {c}{Environment.NewLine}   --- End of inner exception stack trace ---").Prepend(Message).Append(StackTrace).OfType<string>());

    private static PrintableException Copy(Exception e, int depth) => new(e, depth == 0 ? [] : [.. GetCauses(e).Select(c => Copy(c, depth - 1))]);

    private static bool HasPrintableMessages(Exception e, int depth) =>
        depth > 0 && IsPrintable(e.Message) && IsPrintable((e as FileNotFoundException)?.FileName) && GetCauses(e).All(c => HasPrintableMessages(c, depth - 1));

    private static Exception[] GetCauses(Exception e) => e is AggregateException all ? [.. all.InnerExceptions] : e.InnerException is { } inner ? [inner] : [];

    private static bool IsPrintable(string? text) => RpcText.ToPrintable(text) == text;

    private static string[] SplitLines(string text) => text.Split(["\r\n", "\n"], StringSplitOptions.None);
}
