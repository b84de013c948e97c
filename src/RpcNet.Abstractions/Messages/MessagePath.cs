using System.Globalization;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>The way to the value at which writing or reading failed. Exception filters record it, so it costs nothing until then.</summary>
internal struct MessagePath
{
    public const int MaxDepth = 64;

    private const int MaxSteps = 8;
    private const int MaxCauseLength = 300;

    /// <summary>The innermost step comes first.</summary>
    private List<(string Step, object? Owner)>? _steps;

    public static Exception TooDeep() => new InvalidDataException($"The value exceeds the maximum depth of {MaxDepth} levels");

    /// <summary>Returns false, so that a filter lets the exception pass.</summary>
    public bool AddMember(string? name, object? owner = null)
    {
        (_steps ??= []).Add((name is null ? "" : "." + name, owner));
        return false;
    }

    /// <inheritdoc cref="AddMember"/>
    public bool AddIndex(int index, object? owner = null)
    {
        (_steps ??= []).Add((string.Create(CultureInfo.InvariantCulture, $"[{index}]"), owner));
        return false;
    }

    /// <inheritdoc cref="AddMember"/>
    public bool AddConstructor()
    {
        (_steps ??= []).Add((", in its constructor", null));
        return false;
    }

    /// <summary>Makes one line that begins with the cause.</summary>
    public readonly RpcSerializationException Explain(Exception error, Type type, string action)
    {
        var steps = (_steps ?? []).AsEnumerable().Reverse().ToList();
        var cause = error;
        for (; cause is MessagePackSerializationException { InnerException: { } inner }; cause = inner)
        {
            steps.Add((StepOfLibrary(cause.Message), null));
        }

        for (var i = 1; i < steps.Count; i++)
        {
            if (steps[i].Owner is { } owner && steps.FindIndex(s => ReferenceEquals(s.Owner, owner)) is var first && first < i)
            {
                return new($"{RpcSerializationException.CyclePrefix}{Format(type, steps[..i])} is {Format(type, steps[..first])} again. "
                    + "Add [IgnoreDataMember] to the member that refers back.", error);
            }
        }

        var text = cause.Message.ReplaceLineEndings(" ").TrimEnd('.', ' ');
        var message = $"{RpcText.ToPrintable(text, MaxCauseLength)} ({action} {Format(type, steps)}).";
        if (NullMembers.IsRefusal(cause))
        {
            message += " " + NullMembers.Advice;
        }

        return new(message, error);
    }

    /// <summary>Nerdbank.MessagePack wraps an exception once for each level, and has the level's name only in the message.</summary>
    private static string StepOfLibrary(string message) =>
        message.Split(" at index ") is [_, var index] ? $"[{index.TrimEnd('.')}]"
        : message.Split('\'') is [_, var name, var rest] && (rest.StartsWith(" property", StringComparison.Ordinal) || rest.StartsWith(" parameter", StringComparison.Ordinal)) ? "." + name
        : "";

    private static string Format(Type type, List<(string Step, object? Owner)> path)
    {
        var steps = path.Select(static s => s.Step).Where(static s => s.Length > 0).ToList();
        return NameOf(type) + string.Concat(steps.Count <= MaxSteps ? steps : [.. steps[..(MaxSteps / 2)], "…", .. steps[^(MaxSteps / 2)..]]);
    }

    public static string NameOf(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;
}
