using RpcNet.Input;
using RpcNet.Validation;

namespace RpcNet.Cluster;

/// <summary>Validates <see cref="ClusterOptions"/>.</summary>
internal sealed class ClusterOptionsRules
{
    private readonly List<string> _mistakes = [];
    private readonly string _section;

    private ClusterOptionsRules(string section) => _section = section;

    public static IReadOnlyList<string> Check(ClusterOptions o, string section)
    {
        var rules = new ClusterOptionsRules(section);
        rules.Require(o.ClusterName is null or { Length: > 0 and <= NodeId.MaxLength }, "ClusterName", o.ClusterName, $"must have 1 to {NodeId.MaxLength} characters");
        rules.Require(
            o.NodeId is null || NodeId.TryParse(o.NodeId, null, out _), "NodeId", o.NodeId,
            $"must be 1 to {NodeId.MaxLength} printable ASCII characters without spaces");
        rules.Require(o.LeasePrefix is null || SharedName.IsValid(o.LeasePrefix), "LeasePrefix", o.LeasePrefix, SharedName.Rule);
        rules.Require(
            o is not { Quorum: QuorumRule.Static, StaticQuorum: null }, "StaticQuorum", "",
            "must be set when Quorum is Static, to more than half of the most members that ever run together");
        for (var i = 0; i < o.Seeds.Count; i++)
        {
            rules.Require(AddressText.Read(o.Seeds[i] ?? ""), $"Seeds:{i}", o.Seeds[i]);
        }

        if (o.AdvertiseAddress is { } advertised)
        {
            rules.Require(AddressText.ReadHostOrAddress(advertised), "AdvertiseAddress", advertised);
        }

        rules._mistakes.AddRange(OptionRules.Check(o, section));
        rules.CheckLimits(o.CreateProtocolSettings());
        rules.CheckTags(o);
        return rules._mistakes;
    }

    private void CheckLimits(Swim.SwimSettings o)
    {
        Require(o.MaxMembers is >= 2 and <= 1_000_000, "MaxMembers", o.MaxMembers, "must be from 2 to 1000000");
        Require(o.MaxTagBytes is >= 0 and <= 8192, "MaxTagBytes", o.MaxTagBytes, "must be from 0 to 8192");
        Require(o.MaxMessageBytes >= o.MaxTagBytes + 512L && o.MaxMessageBytes <= 65_536, "MaxMessageBytes", o.MaxMessageBytes, "must be from MaxTagBytes + 512 to 65536");
    }

    private void CheckTags(ClusterOptions o)
    {
        var (size, most) = (Swim.SwimCodec.MeasureTags(o.Tags), o.CreateProtocolSettings().MaxTagBytes);
        if (size > most)
        {
            _mistakes.Add($"{_section}:Tags: take {size} bytes and may take {most}.");
        }
    }

    private void Require<T>(Reading<T> read, string key, string? text) => Require(read.IsValid, key, text, read.Problem ?? "");

    private void Require(bool condition, string key, object? value, string rule)
    {
        if (!condition)
        {
            _mistakes.Add(OptionRules.Explain($"{_section}:{key}", value, rule));
        }
    }
}
