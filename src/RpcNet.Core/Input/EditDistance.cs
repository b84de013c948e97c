namespace RpcNet.Input;

/// <summary>Rates how similar two names are, to suggest what a mistyped one was meant to be.</summary>
internal static class EditDistance
{
    /// <summary>
    /// The Levenshtein distance: how many characters to insert, remove or replace, ignoring case. With
    /// <paramref name="allowSwaps"/>, swapping two neighbours counts as one edit.
    /// </summary>
    public static int Between(string a, string b, bool allowSwaps = false)
    {
        var d = new int[a.Length + 1, b.Length + 1];
        for (var i = 0; i <= a.Length; i++)
        {
            for (var j = 0; j <= b.Length; j++)
            {
                d[i, j] = i == 0 || j == 0
                    ? i + j
                    : Math.Min(Math.Min(d[i - 1, j], d[i, j - 1]) + 1, d[i - 1, j - 1] + (Same(i, j) ? 0 : 1));
                if (allowSwaps && i > 1 && j > 1 && Same(i, j - 1) && Same(i - 1, j))
                {
                    d[i, j] = Math.Min(d[i, j], d[i - 2, j - 2] + 1);
                }
            }
        }

        return d[a.Length, b.Length];

        bool Same(int i, int j) => char.ToUpperInvariant(a[i - 1]) == char.ToUpperInvariant(b[j - 1]);
    }
}
