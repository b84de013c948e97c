namespace RpcNet.Hosting.Configuration;

/// <summary>A key that only version 0.1 had.</summary>
/// <param name="Key">The key below RpcNet. An asterisk stands for a name.</param>
/// <param name="Successor">Today's key for the same thing, with the same asterisks; null if there's none.</param>
/// <param name="Type">The type of its value.</param>
/// <param name="Apply">Sets the options, given the key's names and the value; null if the key has no effect.</param>
internal sealed record FormerSetting(string Key, string? Successor, Type Type, Action<RpcNetOptions, string[], object>? Apply)
{
    private const string AnyName = "*";

    private readonly string[] _parts = Key.Split(':');

    /// <summary>Whether a value may look like a secret.</summary>
    public bool TakesAnyText => _parts[^1] is "Password" or "Tags" or "Filter";

    public bool Matches(string[] key) => key.Length == _parts.Length && StartsWith(key);

    /// <summary>Whether the key is in this section, or is this key.</summary>
    public bool StartsWith(string[] section) =>
        section.Length <= _parts.Length && section.Zip(_parts).All(static p => p.Second == AnyName || p.Second.Equals(p.First, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns what a matching key has in place of the asterisks.</summary>
    public string[] GetNames(string[] key) => [.. key.Where((_, i) => _parts[i] == AnyName)];

    /// <summary>Returns the successor of a matching key; null if there's none.</summary>
    public string? GetSuccessor(string[] key)
    {
        var names = new Queue<string>(GetNames(key));
        return Successor is null ? null : string.Join(':', Successor.Split(':').Select(part => part == AnyName ? names.Dequeue() : part));
    }
}
