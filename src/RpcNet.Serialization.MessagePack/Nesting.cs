namespace RpcNet.Serialization;

/// <summary>The depth of the value that a thread is writing.</summary>
/// <remarks>
/// Beyond the limit, formatters return without writing, and only the outermost one throws. An exception that formatters catch and wrap
/// at each level could overflow the stack itself.
/// </remarks>
internal sealed class Nesting
{
    /// <summary>The limit for reading; the same as in the default serializer.</summary>
    public const int MaxDepth = 64;

    public static readonly string TooDeep = $"The value is nested more than {MaxDepth} levels deep";

    /// <summary>Enough for whatever a reader accepts. A reader counts neither leaves nor the formatter of a nullable struct.</summary>
    private const int MaxFormatters = 2 * (MaxDepth + 1);

    private const int MaxNames = 6;

    [ThreadStatic]
    private static Nesting? _ofThread;

    private int _depth;

    /// <summary>The values that led beyond the limit, outermost first; null within the limit.</summary>
    private List<object>? _path;

    public static Nesting OfThread => _ofThread ??= new Nesting();

    public bool TryEnter()
    {
        if (_depth == MaxFormatters || _path is not null)
        {
            _path ??= [];
            return false;
        }

        _depth++;
        return true;
    }

    /// <summary>Returns the error if this was the outermost value and the limit was exceeded.</summary>
    public string? Leave<T>(T value)
    {
        _depth--;
        if (_path is not { } path)
        {
            return null;
        }

        if (value is not null)
        {
            path.Insert(0, value);
        }

        if (_depth > 0)
        {
            return null;
        }

        _path = null;
        return Explain(path);
    }

    private static string Explain(List<object> path)
    {
        // A union's formatter passes the same object on to that of its case. An object that refers to itself repeats more often.
        List<object> steps = [.. path.Where((value, i) => i == 0 || !ReferenceEquals(value, path[i - 1]) || (i > 2 && ReferenceEquals(value, path[i - 3])))];
        for (var end = 1; end < steps.Count; end++)
        {
            var start = steps.FindIndex(0, end, value => ReferenceEquals(value, steps[end]));
            if (start >= 0)
            {
                return $"The value has a cycle: {Format(steps[start..(end + 1)])}. Put [IgnoreMember] on the member that refers back";
            }
        }

        return $"{TooDeep}, or has a long cycle: {Format(steps)}";
    }

    private static string Format(List<object> steps) =>
        string.Join(" -> ", steps.Take(MaxNames).Select(static step => ErrorText.NameOf(step.GetType()))) + (steps.Count > MaxNames ? " -> …" : "");
}
