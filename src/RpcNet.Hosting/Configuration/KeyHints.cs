namespace RpcNet.Hosting.Configuration;

/// <summary>Suggests what an unknown key was meant to be.</summary>
internal static class KeyHints
{
    public static string Suggest(string key, OptionsModel model, string path)
    {
        var nearest = model.Children
            .Select(c => (c.Name, Distance: EditDistance(key, c.Name)))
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

    /// <summary>Levenshtein distance with transpositions of neighbours, ignoring case.</summary>
    private static int EditDistance(string a, string b)
    {
        var d = new int[a.Length + 1, b.Length + 1];
        for (var i = 0; i <= a.Length; i++)
        {
            d[i, 0] = i;
        }

        for (var j = 0; j <= b.Length; j++)
        {
            d[0, j] = j;
        }

        for (var i = 1; i <= a.Length; i++)
        {
            for (var j = 1; j <= b.Length; j++)
            {
                var cost = Same(a[i - 1], b[j - 1]) ? 0 : 1;
                d[i, j] = Math.Min(Math.Min(d[i - 1, j] + 1, d[i, j - 1] + 1), d[i - 1, j - 1] + cost);
                if (i > 1 && j > 1 && Same(a[i - 1], b[j - 2]) && Same(a[i - 2], b[j - 1]))
                {
                    d[i, j] = Math.Min(d[i, j], d[i - 2, j - 2] + 1);
                }
            }
        }

        return d[a.Length, b.Length];
    }

    private static bool Same(char a, char b) => char.ToUpperInvariant(a) == char.ToUpperInvariant(b);
}
