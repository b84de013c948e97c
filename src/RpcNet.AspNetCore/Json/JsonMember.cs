using System.Reflection;
using System.Text;
using System.Text.Json;

namespace RpcNet.AspNetCore.Json;

/// <summary>A property of a message, or an argument of a method.</summary>
/// <param name="Name">Its name in JSON.</param>
/// <param name="CodeName">Its name in C#.</param>
/// <param name="Form">Its values; null if JSON ignores it.</param>
internal sealed record JsonMember(string Name, string CodeName, JsonForm? Form)
{
    public JsonEncodedText EncodedName { get; } = JsonEncodedText.Encode(Name, JsonForm.WriterOptions.Encoder);

    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(Name);

    /// <summary>The MessagePack of its name or key.</summary>
    public byte[] WireName { get; init; } = [];

    /// <summary>Its place, if the object is an array on the wire.</summary>
    public int? Key { get; init; }

    /// <summary>Whether callers must give it.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Whether callers can give it.</summary>
    public bool IsRead { get; init; } = Form is not null;

    public bool IsWritten { get; init; } = Form is not null;

    /// <summary>The MessagePack that stands for it if the JSON doesn't; null to leave it out.</summary>
    public byte[]? Substitute { get; init; }

    /// <summary>The MessagePack of the value that responses leave out; null for none.</summary>
    public byte[]? Omitted { get; init; }

    public MemberInfo? Declaration { get; init; }
}

/// <summary>Finds members by the names in a caller's JSON. As in ASP.NET Core, their case doesn't matter.</summary>
internal sealed class MemberIndex
{
    private readonly Dictionary<string, int> _exact = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _anyCase = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="NotSupportedException">Two members have the same name.</exception>
    public MemberIndex(JsonMember[] members)
    {
        All = members;
        foreach (var (index, member) in members.Index().Where(static m => m.Item.Form is not null))
        {
            _anyCase[member.Name] = _anyCase.ContainsKey(member.Name) ? -1 : index;
            if (!_exact.TryAdd(member.Name, index))
            {
                throw new NotSupportedException($"two members have the JSON name \"{member.Name}\"");
            }
        }
    }

    public JsonMember[] All { get; }

    /// <summary>Whether the reader is at the name of a member, which is the usual next one.</summary>
    public bool IsAt(in Utf8JsonReader json, int index) => index < All.Length && All[index].Form is not null && !json.ValueIsEscaped && json.ValueSpan.SequenceEqual(All[index].Utf8Name);

    /// <returns>Negative for an unknown name.</returns>
    public int Find(string name) => _exact.TryGetValue(name, out var index) || _anyCase.TryGetValue(name, out index) ? index : -1;
}
