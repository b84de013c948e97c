using RpcNet.Input;

namespace RpcNet.Hosting.Configuration;

/// <summary>Suggests what an unknown key was meant to be.</summary>
internal static class KeyHints
{
    public static string Suggest(string key, OptionsModel model, string path)
    {
        var nearest = model.Children
            .Select(c => (c.Name, Distance: EditDistance.Between(key, c.Name, allowSwaps: true)))
            .MinBy(static c => c.Distance);
        if (nearest.Distance <= Math.Max(2, key.Length / 3))
        {
            return $"Did you mean {Join(path, nearest.Name)}?";
        }

        return FindElsewhere(OptionsModel.Root, key, RpcNetOptions.SectionName) is { } elsewhere
            ? $"Did you mean {elsewhere}?"
            : $"Valid here: {string.Join(", ", model.Children.Select(static c => c.Name))}.";
    }

    private static string Join(string parent, string child) => parent.Length == 0 ? child : $"{parent}:{child}";

    /// <summary>
    /// Finds a value of this name in another section. Sections don't count: RpcNet:Listen isn't what RpcNet:Servers:internal:Listen was meant for.
    /// </summary>
    private static string? FindElsewhere(OptionsModel model, string key, string path)
    {
        if (model.Find(key) is { Kind: not OptionsKind.Section } found)
        {
            return Join(path, found.Name);
        }

        return model.Children
            .Where(static c => c.Kind == OptionsKind.Section)
            .Select(c => FindElsewhere(c, key, Join(path, c.Name)))
            .FirstOrDefault(static p => p is not null);
    }
}
