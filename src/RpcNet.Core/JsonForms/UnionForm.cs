using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>A type with derived types. A property, in any place, names the one that an object has.</summary>
/// <param name="discriminator">The name of that property.</param>
internal sealed class UnionForm(string discriminator) : JsonForm
{
    public const string DefaultDiscriminator = UnionTags.InlineName;

    public string Discriminator => discriminator;

    public Case[] Cases { get; set; } = [];

    /// <summary>The case for a derived type that isn't among the cases; null if such a value is refused.</summary>
    public Case? Fallback { get; set; }

    private string Names => string.Join(" or ", Cases.Where(static c => c.Name is not null).Select(static c => $"\"{c.Name}\"").Distinct());

    /// <summary>Returns the MessagePack before a value, with one more level: the header of an array of two, and a tag.</summary>
    public static byte[] Extend(byte[] prefix, object? tag) => [.. prefix, MessagePackCode.MinFixArray + 2, .. PackName(tag)];

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        payload.Require(json, JsonTokenType.StartObject, Expected);
        var found = (FindCase(json, payload, out var hasNamesake) is { IsRead: true } named ? named : null)
            ?? Array.Find(Cases, static c => c.Name is null)
            ?? throw payload.Error(json.TokenStartIndex, payload.Dialect.MissingType(Names), $".{discriminator}");
        payload.Buffer.Write(found.Prefix);
        if (hasNamesake && found.Form is ObjectForm members)
        {
            members.Read(ref json, payload, skipped: discriminator);
        }
        else
        {
            found.Form.Read(ref json, payload);
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var found = ReadCase(ref payload);
        if (found.Members is null || payload.NextType is not (MessagePackType.Map or MessagePackType.Array))
        {
            found.Form.Write(ref payload, json, dialect);
            return;
        }

        json.WriteStartObject();
        if (found.Mark is int number)
        {
            json.WriteNumber(discriminator, number);
        }
        else if (found.Mark is string name)
        {
            json.WriteString(discriminator, name);
        }

        found.Members.WriteMembers(ref payload, json, dialect, taken: found.Mark is null ? null : discriminator);
        json.WriteEndObject();
    }

    /// <summary>Returns null for the base type. An inline tag stays in the payload, among the members.</summary>
    private static object? ReadTag(ref MessageReader payload)
    {
        if (payload.NextType == MessagePackType.Map)
        {
            var ahead = payload;
            return UnionTags.TryFindInline(ref ahead) ? ReadName(ref ahead) : null;
        }

        return payload.ReadHeader(isMap: false) == 2 ? ReadName(ref payload) : throw new RpcSerializationException("A derived type has no tag.");
    }

    private Case ReadCase(ref MessageReader payload)
    {
        foreach (var known in Cases)
        {
            if (payload.Ahead.StartsWith(known.Prefix))
            {
                payload.Advance(known.Prefix.Length);
                return known;
            }
        }

        // A peer needn't write tags in their shortest form.
        for (byte[] prefix = []; ;)
        {
            var tag = ReadTag(ref payload);
            prefix = Extend(prefix, tag);
            if (Array.Find(Cases, c => c.Prefix.StartsWith(prefix)) is not { } found)
            {
                var fallback = Fallback ?? throw new RpcSerializationException($"No derived type has the tag '{tag}'.");
                if (fallback.Members?.Places is null)
                {
                    UnionTags.SkipNested(ref payload);
                }

                return fallback;
            }

            if (found.Prefix.Length == prefix.Length)
            {
                return found;
            }
        }
    }

    /// <summary>Returns null without the property.</summary>
    /// <param name="hasNamesake">Whether another property has the same name in another case. That one is a member.</param>
    private Case? FindCase(in Utf8JsonReader json, PayloadWriter payload, out bool hasNamesake)
    {
        Case? found = null;
        hasNamesake = false;
        foreach (var (_, position) in payload.IndexOf(discriminator).Find(json))
        {
            if (position == DiscriminatorIndex.Namesake)
            {
                hasNamesake = true;
                continue;
            }

            payload.Enter(discriminator);
            found = found is null ? ReadCase(position, payload) : throw payload.Error(position, payload.Dialect.Twice);
            payload.Leave();
        }

        return found;
    }

    private Case ReadCase(int position, PayloadWriter payload)
    {
        var json = payload.ReadAt(position);
        try
        {
            var name = payload.GetText(json);
            return Array.Find(Cases, c => c.Name == name) ?? Fallback ?? throw payload.Unexpected(json, Names, reason: "");
        }
        catch (JsonInputException e)
        {
            // This reader counts from the value, not from the beginning of the text.
            throw payload.Error(position, e.Message);
        }
    }

    /// <param name="Mark">The text or number that names it in JSON; null for the base type.</param>
    /// <param name="Prefix">The MessagePack before its value.</param>
    /// <param name="Form">Its value.</param>
    /// <param name="Members">Its members; null if a description says that it has another form.</param>
    internal sealed record Case(object? Mark, byte[] Prefix, JsonForm Form, ObjectForm? Members)
    {
        public string? Name { get; } = Mark is null ? null : Format(Mark);

        /// <summary>Whether callers can choose it. Otherwise they get the base type.</summary>
        public bool IsRead { get; init; } = true;
    }
}
