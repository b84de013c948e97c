using MessagePack;

namespace RpcNet.Serialization;

/// <summary>Turns an exception of MessagePack-CSharp into one line that begins with the cause.</summary>
internal static class ErrorText
{
    private const int MaxCauseLength = 240;

    /// <param name="activity">Such as "reading Order".</param>
    public static string Of(Exception e, string activity) => e.GetBaseException() switch
    {
        InsufficientExecutionStackException => $"{Nesting.TooDeep} ({activity}).",
        EndOfStreamException => $"The payload ends too early ({activity}).",
        FormatterNotRegisteredException cause =>
            $"{Shorten(cause.Message.Split(" is not registered")[0])} has no formatter ({activity}). Add [MessagePackObject] to the type and build "
            + "its assembly with MessagePack's source generator, or use MessagePackCSharpRpcSerializer.WithRuntimeFormatters.",
        var cause => $"{Shorten(cause.Message)} ({activity}).",
    };

    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

    /// <summary>A cause can quote the payload, such as a duplicate key.</summary>
    private static string Shorten(string text)
    {
        var line = RpcText.ToPrintable(text.ReplaceLineEndings(" ").TrimEnd('.'));
        if (line.Length <= MaxCauseLength)
        {
            return line;
        }

        var start = line[..(MaxCauseLength - 1)];
        return $"{(char.IsHighSurrogate(start[^1]) ? start[..^1] : start)}…";
    }
}
