namespace RpcNet.Cluster;

/// <summary>The rules for the names by which members know a singleton or a topic.</summary>
internal static class SharedName
{
    public const string Rule = "must have 1 to 63 ASCII letters, digits, dots, hyphens and underscores";

    public static bool IsValid(string name) =>
        name.Length is > 0 and <= 63 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    /// <summary>Returns what tells two types apart whose default names are the same; null if a name was given.</summary>
    public static string? FindOrigin(string? given, Type type) =>
        given is not null ? null : type.Namespace is null ? $"{type.Assembly.GetName().Name}.{type}" : type.ToString();
}
