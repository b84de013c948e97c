using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>A class, record or struct. Unknown names are ignored, so that a page can be newer than its server.</summary>
internal sealed class ObjectForm(Type type) : JsonForm
{
    private const int MaxOnStack = 128;

    public Type Type => type;

    public MemberIndex Members { get; set; } = null!;

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        Require(json, JsonTokenType.StartObject, "an object");
        var members = Members.All;
        var seen = members.Length <= MaxOnStack ? stackalloc bool[members.Length] : new bool[members.Length];
        var (header, count, next) = (BeginHeader(payload, isMap: true), 0, 0);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var index = Members.IsAt(json, next) ? next : Members.Find(GetText(json));
            json.Read();
            if (index < 0 || !members[index].IsRead)
            {
                json.Skip();
                continue;
            }

            var member = members[index];
            try
            {
                payload.Write(seen[index] ? throw JsonInputException.Twice() : member.WireName);
                member.Form!.Read(ref json, payload);
            }
            catch (JsonInputException e) when (e.AddStep($".{member.Name}"))
            {
                throw;
            }

            (seen[index], count, next) = (true, count + 1, index + 1);
        }

        EndHeader(payload, header, count == members.Length ? count : count + WriteMissing(seen, payload));
    }

    public override JsonObject Describe(SchemaSet schemas) => schemas.Refer(type, () => DescribeMembers(schemas));

    public JsonObject DescribeMembers(SchemaSet schemas) => schemas.DescribeObject(Members.All, static member => XmlComments.SummaryOf(member.Declaration));

    public override JsonMember? FindMember(string name) => Array.Find(Members.All, m => m.CodeName == name);

    /// <summary>Writes the properties without the braces around them.</summary>
    public void WriteMembers(ref MessageReader payload, Utf8JsonWriter json)
    {
        var isMap = payload.NextType == MessagePackType.Map;
        for (var (i, count) = (0, payload.ReadHeader(isMap)); i < count; i++)
        {
            if ((isMap ? ReadName(ref payload, i) : FindKey(i)) is not { IsWritten: true } member || (member.Omitted is { } omitted && payload.Ahead.StartsWith(omitted)))
            {
                payload.Skip();
                continue;
            }

            json.WritePropertyName(member.EncodedName);
            member.Form!.Write(ref payload, json);
        }
    }

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        WriteMembers(ref payload, json);
        json.WriteEndObject();
    }

    private int WriteMissing(ReadOnlySpan<bool> seen, PooledBufferWriter payload)
    {
        var count = 0;
        for (var i = 0; i < seen.Length; i++)
        {
            if (!seen[i] && Members.All[i] is var member && (member.IsRequired ? throw JsonInputException.Missing(member.Name) : member.Substitute) is { } substitute)
            {
                payload.Write(member.WireName);
                payload.Write(substitute);
                count++;
            }
        }

        return count;
    }

    private JsonMember? FindKey(int key) => key < Members.All.Length && Members.All[key].Key == key ? Members.All[key] : Search(key);

    private JsonMember? Search(int key) => Array.Find(Members.All, m => m.Key == key);

    /// <summary>This process has written the payload, so names have their shortest form, and usually their order.</summary>
    private JsonMember? ReadName(ref MessageReader payload, int expected)
    {
        var members = Members.All;
        for (var i = 0; i < members.Length; i++)
        {
            var member = members[(expected + i) % members.Length];
            if (payload.Ahead.StartsWith(member.WireName))
            {
                payload.Advance(member.WireName.Length);
                return member;
            }
        }

        payload.Skip();
        return null;
    }
}
