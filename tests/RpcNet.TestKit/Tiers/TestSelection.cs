using System.Security.Cryptography;
using System.Text;

namespace RpcNet.TestKit;

/// <summary>The tests that a run asks for.</summary>
public sealed class TestSelection
{
    private static readonly string[] NameFilters = ["-class", "-method", "--filter-class", "--filter-method"];

    private readonly HashSet<Tier> _tiers;
    private readonly int _part = 1;
    private readonly int _parts = 1;

    /// <param name="tiers">The value of RPCNET_TESTS, such as "everyday,ci".</param>
    /// <param name="part">The value of RPCNET_PART, such as "2/4".</param>
    /// <param name="arguments">The command line. By default, a test that it names runs if CI would run it.</param>
    public TestSelection(string? tiers, string? part, string[] arguments)
    {
        if (string.IsNullOrEmpty(tiers))
        {
            tiers = arguments.Intersect(NameFilters).Any() ? "everyday,ci" : "everyday";
        }

        _tiers = [.. tiers.Split(',', StringSplitOptions.TrimEntries).SelectMany(ParseTiers)];
        if (string.IsNullOrEmpty(part))
        {
            return;
        }

        var isPair = part.Split('/') is [var first, var second]
            && int.TryParse(first, out _part)
            && int.TryParse(second, out _parts);
        if (!isPair || _part < 1 || _part > _parts)
        {
            throw new ArgumentException($"RPCNET_PART is '{part}'. Write the second of four parts as 2/4.");
        }
    }

    public bool Includes(Tier tier) => _tiers.Contains(tier);

    /// <summary>Each name is in exactly one part, which is the same in every process.</summary>
    public bool IsInPart(string test) =>
        _parts == 1 || BitConverter.ToUInt32(SHA256.HashData(Encoding.UTF8.GetBytes(test))) % _parts == _part - 1;

    private static Tier[] ParseTiers(string name) => name.ToLowerInvariant() switch
    {
        "everyday" => [Tier.Everyday],
        "ci" => [Tier.CI],
        "nightly" => [Tier.Nightly],
        "all" => Enum.GetValues<Tier>(),
        _ => throw new ArgumentException($"RPCNET_TESTS names '{name}'. It accepts everyday, ci, nightly and all."),
    };
}
