using System.Text.Json;

namespace RpcNet.Descriptions.Internal;

/// <summary>The properties of an object, or the arguments of a call, in their order on the wire. Immutable.</summary>
internal sealed class Members
{
    /// <summary>An object that's an array on the wire is as long as its last key says, so a description can't choose any number.</summary>
    private const int MaxKey = 1023;

    private readonly Dictionary<string, Member> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Member?> _byAnyCase = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, Member> _byWireName = new(StringComparer.Ordinal);

    public Members(JsonElement properties, JsonElement schema, Schema.Definitions definitions)
    {
        var required = schema.TryGetProperty("required", out var names) ? names.EnumerateArray().Select(static n => n.GetString()).ToHashSet() : [];
        var all = new List<Member>();
        foreach (var property in properties.EnumerateObject())
        {
            int? key = property.Value.TryGetProperty(Keywords.Key, out var index) ? index.GetInt32() : null;
            if (key is < 0 or > MaxKey)
            {
                throw new FormatException($"the key {key} of {property.Name} isn't from 0 to {MaxKey}");
            }

            var member = new Member(property.Name, Schema.Read(property.Value, definitions), required.Contains(property.Name), key)
            {
                Default = property.Value.TryGetProperty(Keywords.Default, out var bytes) ? bytes.GetBytesFromBase64() : null,
            };
            if (_byName.TryAdd(member.Name, member))
            {
                all.Add(member);
                _byAnyCase[member.Name] = _byAnyCase.ContainsKey(member.Name) ? null : member;
                _byWireName.TryAdd(member.WireName, member);
                if (property.Value.TryGetProperty(Keywords.Alias, out var alias) && alias.GetString() is { } other)
                {
                    _byAnyCase.TryAdd(other, member);
                }
            }
        }

        All = all;
        HasDefaults = schema.TryGetProperty(Keywords.HasDefaults, out var hasDefaults) && hasDefaults.ValueKind == JsonValueKind.True;
        HasKeys = all.Count > 0 && all.TrueForAll(static m => m.Key is not null);
        ArrayLength = HasKeys ? all.Max(static m => m.Key!.Value) + 1 : 0;
    }

    public IReadOnlyList<Member> All { get; }

    /// <summary>Whether arguments without a <see cref="Member.Default"/> are known to have none.</summary>
    public bool HasDefaults { get; }

    /// <summary>Whether the object can be an array on the wire.</summary>
    public bool HasKeys { get; }

    public int ArrayLength { get; }

    /// <summary>Finds what a person means. C# and JSON often differ in the case of names, so it only matters if two members do.</summary>
    public Member? Find(string name) => _byName.GetValueOrDefault(name) ?? _byAnyCase.GetValueOrDefault(name);

    /// <summary>Finds a member by its name or key on the wire.</summary>
    public Member? FindOnWire(string name) => _byWireName.GetValueOrDefault(name);

    public override string ToString() => string.Join(", ", All.Select(static m => m.Name));
}

/// <summary>A property or an argument.</summary>
/// <param name="Name">Its name in JSON.</param>
/// <param name="Schema">Its values.</param>
/// <param name="IsRequired">Whether it must be on the wire.</param>
/// <param name="Key">Its place, if the object is an array on the wire.</param>
internal sealed record Member(string Name, Schema Schema, bool IsRequired, int? Key)
{
    /// <summary>The MessagePack of an optional argument's default value.</summary>
    public byte[]? Default { get; init; }

    public string WireName { get; } = Key is { } key ? FormattableString.Invariant($"{key}") : Name;
}
