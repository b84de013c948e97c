using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A class, record or struct, or the arguments of a method.</summary>
internal sealed class ObjectForm : JsonForm
{
    private const int MaxOnStack = 128;

    /// <summary>Builds the object, or replaces values of its members.</summary>
    /// <param name="values">Where each member's value is; empty if the JSON hasn't given it.</param>
    /// <param name="position">The object's place in the JSON.</param>
    /// <param name="payload">The conversion.</param>
    /// <returns>The object that its codec should return; null if it's read from the members.</returns>
    public delegate object? Completion(scoped Span<Range> values, long position, PayloadWriter payload);

    /// <summary>Runs when an object's JSON has been read; null for most types.</summary>
    public Completion? Complete { get; set; }

    public MemberIndex Members { get; set; } = null!;

    /// <summary>Whether the members are arguments. On the wire, one is the value itself, and several are an array.</summary>
    public bool IsArguments { get; init; }

    /// <summary>The index of the member for each key, or -1, if an object with all its members is an array on the wire.</summary>
    public int[]? Places { get; init; }

    /// <summary>The fields, if the object can also be the bytes of a protobuf message.</summary>
    public ProtobufField[]? Protobuf { get; set; }

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload) => Read(ref json, payload, skipped: null);

    /// <param name="skipped">A property that isn't meant for a member.</param>
    public void Read(ref Utf8JsonReader json, PayloadWriter payload, string? skipped)
    {
        if (json.TokenType != JsonTokenType.StartObject)
        {
            throw payload.Unexpected(json, IsArguments ? payload.Dialect.Arguments(Members.Names) : Expected);
        }

        var members = Members.All;
        var values = members.Length <= MaxOnStack ? stackalloc Range[members.Length] : new Range[members.Length];
        var position = json.TokenStartIndex;
        var start = payload.Buffer.Count;
        string? unknown = null;
        for (var next = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName;)
        {
            var index = Members.IsAt(json, next) ? next : Find(json, payload, skipped);
            unknown ??= index < 0 && IsArguments ? JsonDialect.Shorten(json.ValueSpan) : null;
            json.Read();
            if (index < 0 || !members[index].IsRead)
            {
                members.ElementAtOrDefault(index)?.OnIgnored?.Invoke();
                json.Skip();
                continue;
            }

            payload.Enter(members[index].Name, index);
            if (!values[index].Equals(default))
            {
                throw payload.Error(json.TokenStartIndex, payload.Dialect.Twice);
            }

            var first = payload.Buffer.Count;
            members[index].Form!.Read(ref json, payload);
            values[index] = first..payload.Buffer.Count;
            payload.Leave();
            next = index + 1;
        }

        if (unknown is not null && payload.Dialect.IgnoresUnknownMembers && payload.Buffer.Count == start && members.Length > 0)
        {
            // The usual mistake is to send the only argument without its name.
            throw payload.Error(position, payload.Dialect.UnknownName(unknown, Members.Names));
        }

        var built = Complete?.Invoke(values, position, payload);
        Arrange(values, start, position, payload, built);
    }

    /// <summary>Converts JSON that's only the first member. The others are left out.</summary>
    public void ReadFirst(ref Utf8JsonReader json, PayloadWriter payload)
    {
        var values = new Range[Members.All.Length];
        Members.All[0].Form!.Read(ref json, payload);
        values[0] = ..payload.Buffer.Count;
        Arrange(values, start: 0, position: 0, payload, built: null);
    }

    /// <summary>Replaces the values that were written since <paramref name="start"/>, in the order of the JSON, with the object.</summary>
    /// <param name="values">Where each member's value is; empty if the JSON hasn't given it.</param>
    /// <param name="position">The object's place in the JSON.</param>
    /// <param name="built">The result of <see cref="Complete"/>.</param>
    private void Arrange(scoped Span<Range> values, int start, long position, PayloadWriter payload, object? built)
    {
        var members = Members.All;
        var count = members.Length;
        for (var i = 0; i < members.Length; i++)
        {
            if (values[i].Equals(default))
            {
                var member = members[i];
                var first = payload.Buffer.Count;
                payload.Buffer.Write(member.IsRequired
                    ? throw payload.Error(position, payload.Dialect.Missing(member.Expected), $".{member.Name}")
                    : member.Substitute);
                values[i] = member.Substitute is null ? default : first..payload.Buffer.Count;
                count -= member.Substitute is null ? 1 : 0;
            }
        }

        payload.LeftOut += members.Length - count;
        if (IsArguments && count <= 1)
        {
            return;
        }

        var end = payload.Buffer.Count;

        // A member can be left out of a map, but not out of an array.
        var places = count == members.Length && !IsArguments && built is null ? Places : null;
        var isMap = places is null && !IsArguments;
        if (built is null)
        {
            payload.InsertHeader(end, isMap ? MessagePackType.Map : MessagePackType.Array, places?.Length ?? count);
        }
        else
        {
            BuiltObjects.WriteHeader(payload.Buffer, built, count);
        }

        for (var i = 0; i < (places?.Length ?? members.Length); i++)
        {
            var index = places?[i] ?? i;
            if (index < 0)
            {
                payload.Buffer.Write([MessagePackCode.Nil]);
            }
            else if (!values[index].Equals(default))
            {
                payload.Buffer.Write(isMap ? members[index].PackedName : null);
                payload.Repeat(values[index]);
            }
        }

        payload.Remove(start, end);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        json.WriteStartObject();
        WriteMembers(ref payload, json, dialect, taken: null);
        json.WriteEndObject();
    }

    /// <summary>Writes the properties without the braces around them.</summary>
    /// <param name="taken">A name that the object has already.</param>
    public void WriteMembers(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect, string? taken)
    {
        if (Protobuf is not null && payload.NextType == MessagePackType.Binary)
        {
            var map = new MessageReader(ProtobufMap.Convert(payload.ReadBinaryMemory(), Protobuf)) { Depth = payload.Depth };
            WriteMembers(ref map, json, dialect, taken);
            return;
        }

        payload.Enter();
        var isMap = payload.NextType == MessagePackType.Map;
        var count = payload.ReadHeader(isMap);
        for (var i = 0; i < count; i++)
        {
            var member = ReadMember(ref payload, i, isMap, out var name);
            var isGap = !isMap && payload.NextCode == MessagePackCode.Nil;
            var isOmitted = member?.Omitted is { } omitted && payload.Ahead.StartsWith(omitted);
            var isTag = taken is not null && name is UnionTags.InlineName;
            if (member is null && !dialect.IgnoresUnknownMembers && !isGap && !isTag)
            {
                json.WritePropertyName(Format(name));
                WireForm.Instance.Write(ref payload, json, dialect);
            }
            else if (member is { IsWritten: true } && member.Name != taken && !isOmitted)
            {
                json.WritePropertyName(member.Utf8Name);
                member.Form!.Write(ref payload, json, dialect);
            }
            else
            {
                payload.Skip();
            }
        }

        payload.Leave();
    }

    private int Find(in Utf8JsonReader json, PayloadWriter payload, string? skipped)
    {
        var name = payload.GetText(json);
        var index = name == skipped ? -1 : Members.Find(name);
        return index >= 0 || payload.Dialect.IgnoresUnknownMembers || name == UnionForm.DefaultDiscriminator
            ? index
            : throw payload.Error(json.TokenStartIndex, payload.Dialect.UnknownName(name, Members.Names), $".{name}");
    }

    /// <summary>Names usually have their order and their shortest form. Returns null for an unknown one.</summary>
    private JsonMember? ReadMember(ref MessageReader payload, int index, bool isMap, out object name)
    {
        var usual = index < Members.All.Length ? Members.All[index] : null;
        if (usual is not null && (isMap ? payload.Ahead.StartsWith(usual.PackedName) : usual.Wire is long key && key == index))
        {
            payload.Advance(isMap ? usual.PackedName.Length : 0);
            name = usual.Wire;
            return usual;
        }

        name = isMap ? ReadName(ref payload) ?? "" : (long)index;
        return Members.FindOnWire(name);
    }
}
