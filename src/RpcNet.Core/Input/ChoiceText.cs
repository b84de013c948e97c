using RpcNet.Validation;

namespace RpcNet.Input;

/// <summary>Reads one of several words, in any case.</summary>
internal static class ChoiceText
{
    public static Reading<bool> ReadBoolean(string text) => TypedText.Clean(text).ToUpperInvariant() switch
    {
        "TRUE" or "YES" or "ON" or "1" => new(true),
        "FALSE" or "NO" or "OFF" or "0" => new(false),
        _ => Reading.Refuse<bool>("must be true or false"),
    };

    /// <summary>Reads the name of one value. "round-robin" and "ROUND_ROBIN" are RoundRobin.</summary>
    public static Reading<object> ReadEnum(Type type, string text)
    {
        var word = string.Concat(TypedText.Clean(text).Where(static c => c is not ('-' or '_' or ' ' or '.')));
        return Array.Find(Enum.GetNames(type), name => name.Equals(word, StringComparison.OrdinalIgnoreCase)) is { } known
            ? new(Enum.Parse(type, known))
            : Reading.Refuse<object>(KnownValueAttribute.RuleOf(type));
    }
}
