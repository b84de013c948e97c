using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>
/// Where the tag of a derived type travels: in an array before the value, or inline, as the first entry of the value's map. A receiver that
/// knows no derived types skips an inline tag.
/// </summary>
internal static class UnionTags
{
    public const string InlineName = "$type";

    private static ReadOnlySpan<byte> PackedName =>
        [MessagePackCode.MinFixStr + 5, (byte)'$', (byte)'t', (byte)'y', (byte)'p', (byte)'e'];

    public static byte[] CreateInlineEntry(byte[] packedTag) => [.. PackedName, .. packedTag];

    /// <summary>Writes what comes before the members.</summary>
    public static MemberLayout BeginInline(ref MessageWriter writer, MemberLayout layout, byte[] entry)
    {
        writer.WriteHeader(isMap: true, layout.Count + 1);
        writer.WriteRaw(entry);
        return layout;
    }

    /// <summary>Moves from the start of an object to its tag. Without a tag, the reader is left anywhere, so pass a copy.</summary>
    public static bool TryFindInline(ref MessageReader reader)
    {
        if (reader.NextType != MessagePackType.Map || reader.ReadHeader(isMap: true) == 0 || !reader.Ahead.StartsWith(PackedName))
        {
            return false;
        }

        reader.Advance(PackedName.Length);
        return true;
    }

    /// <summary>Skips the further tags of an unknown type that has derived types itself. Not for members with keys, which look the same.</summary>
    public static void SkipNested(ref MessageReader reader)
    {
        while (reader.NextCode == MessagePackCode.MinFixArray + 2)
        {
            var ahead = reader;
            ahead.Advance(1);
            ahead.Skip();
            if (ahead.NextType is not (MessagePackType.Map or MessagePackType.Array) && ahead.NextCode != OmittedNames.Marker)
            {
                return;
            }

            reader.Advance(reader.Ahead.Length - ahead.Ahead.Length);
        }
    }
}
