using System.Reflection;
using System.Text;
using System.Text.Json;

namespace RpcNet.JsonForms;

/// <summary>A property of a message, or an argument of a method.</summary>
/// <param name="Name">Its name in JSON.</param>
/// <param name="Wire">Its name in MessagePack, or its key as a long.</param>
/// <param name="Form">Its values; null if JSON ignores it.</param>
internal record JsonMember(string Name, object Wire, JsonForm? Form)
{
    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(Name);

    public byte[] PackedName { get; } = JsonForm.PackName(Wire);

    /// <summary>Whether callers must give it.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Whether callers can give it.</summary>
    public bool IsRead { get; init; } = Form is not null;

    public bool IsWritten { get; init; } = Form is not null;

    /// <summary>The MessagePack that stands for it if the JSON doesn't; null to leave it out.</summary>
    public byte[]? Substitute { get; init; }

    /// <summary>Runs when the JSON has the member although callers can't give it.</summary>
    public Action? OnIgnored { get; init; }

    /// <summary>The MessagePack of the value that responses leave out; null for none.</summary>
    public byte[]? Omitted { get; init; }

    /// <summary>Another name that people can write.</summary>
    public string? Alias { get; init; }

    public MemberInfo? Declaration { get; init; }

    /// <summary>Its name in C#.</summary>
    public string CodeName => Declaration?.Name ?? Wire as string ?? Name;

    /// <summary>What an error asks for if the member is missing.</summary>
    public virtual string Expected => Form!.Expected;
}

/// <summary>Finds members by their names. In JSON, the case of a name only matters if two members differ in nothing else.</summary>
internal sealed class MemberIndex
{
    private readonly Dictionary<string, int> _exact = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _anyCase = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<object, JsonMember> _onWire = [];

    /// <exception cref="NotSupportedException">Two members have the same name.</exception>
    public MemberIndex(JsonMember[] members)
    {
        All = members;
        foreach (var (index, member) in members.Index().Where(static m => m.Item.Form is not null))
        {
            _anyCase[member.Name] = _anyCase.ContainsKey(member.Name) ? -1 : index;
            _anyCase.TryAdd(member.Alias ?? member.Name, index);
            _onWire.TryAdd(member.Wire, member);
            if (!_exact.TryAdd(member.Name, index))
            {
                throw new NotSupportedException($"two members have the JSON name \"{member.Name}\"");
            }
        }
    }

    public JsonMember[] All { get; }

    public IEnumerable<string> Names => All.Select(static m => m.Name);

    /// <summary>Whether the reader is at the name of a member, which is the usual next one.</summary>
    public bool IsAt(in Utf8JsonReader json, int index) =>
        index < All.Length && All[index].Form is not null && !json.ValueIsEscaped && json.ValueSpan.SequenceEqual(All[index].Utf8Name);

    /// <returns>Negative for an unknown name.</returns>
    public int Find(string name) => _exact.TryGetValue(name, out var index) || _anyCase.TryGetValue(name, out index) ? index : -1;

    public JsonMember? FindOnWire(object name) => _onWire.GetValueOrDefault(name);
}
