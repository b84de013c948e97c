using Microsoft.Extensions.Configuration;
using RpcNet.Input;

namespace RpcNet.Hosting.Configuration;

/// <summary>Reads the values of another library's section, in all the spellings that RpcNet's own settings accept.</summary>
internal static class SectionValues
{
    public static string? ReadText(this IConfigurationSection section, string name) =>
        TypedText.Clean(section[name] ?? "") is { Length: > 0 } text ? text : null;

    public static List<string> ReadList(this IConfigurationSection section, string name) =>
        [.. section.GetSection(name).GetChildren().Select(static c => TypedText.Clean(c.Value ?? "")).Where(static v => v.Length > 0)];

    public static bool Read(this IConfigurationSection section, string name, bool current) =>
        Read(section, name, current, ChoiceText.ReadBoolean);

    public static TimeSpan Read(this IConfigurationSection section, string name, TimeSpan current) =>
        Read(section, name, current, static text => DurationText.Read(text));

    private static T Read<T>(this IConfigurationSection section, string name, T current, Func<string, Reading<T>> read)
    {
        var value = ReadText(section, name) is { } text ? read(text) : new(current);
        return value.IsValid ? value.Value : throw new RpcNetStartupException($"{section.Path}:{name}: {value.Problem}.");
    }
}
