using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Text;

namespace RpcNet.Messages;

/// <summary>Converts strings of up to 16 ASCII characters, for which the encoders of .NET spend most of their time getting started.</summary>
internal static class ShortAscii
{
    /// <summary>Two blocks, which may overlap, cover a string.</summary>
    private const int Block = 8;

    /// <summary>Returns false if the text isn't ASCII.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryEncode(ReadOnlySpan<char> text, Span<byte> bytes)
    {
        if (text.Length > 2 * Block)
        {
            return Ascii.FromUtf16(text, bytes, out _) == OperationStatus.Done;
        }

        if (text.Length < Block)
        {
            var all = 0;
            for (var i = 0; i < text.Length; i++)
            {
                all |= text[i];
                bytes[i] = (byte)text[i];
            }

            return all < 0x80;
        }

        var units = MemoryMarshal.Cast<char, ushort>(text);
        var (first, last) = (Vector128.Create(units), Vector128.Create(units[^Block..]));
        var narrow = Vector128.Narrow(first, last).AsUInt64();
        MemoryMarshal.Write(bytes, narrow[0]);
        MemoryMarshal.Write(bytes[(text.Length - Block)..], narrow[1]);
        return ((first | last) & Vector128.Create((ushort)0xFF80)) == Vector128<ushort>.Zero;
    }

    /// <summary>Decodes any UTF-8.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < Block or > 2 * Block)
        {
            return bytes.Length <= 64 && Ascii.IsValid(bytes) ? Encoding.Latin1.GetString(bytes) : Encoding.UTF8.GetString(bytes);
        }

        var blocks = Vector128.Create(MemoryMarshal.Read<ulong>(bytes), MemoryMarshal.Read<ulong>(bytes[^Block..])).AsByte();
        return blocks.ExtractMostSignificantBits() != 0 ? Encoding.UTF8.GetString(bytes) : string.Create(bytes.Length, blocks, static (text, blocks) =>
        {
            var units = MemoryMarshal.Cast<char, ushort>(text);
            Vector128.WidenLower(blocks).CopyTo(units);
            Vector128.WidenUpper(blocks).CopyTo(units[^Block..]);
        });
    }
}
