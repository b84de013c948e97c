using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Text;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>The names or keys of an object's members, encoded in advance.</summary>
internal sealed class MemberLayout
{
    private readonly Dictionary<int, int>? _byKey;
    private readonly byte[][] _names;

    public MemberLayout((string Name, int Key, MemberTraits Traits)[] members)
    {
        Members = members;
        Prefixes = new Prefix[members.Length];
        _names = Array.ConvertAll(members, static m => Encoding.UTF8.GetBytes(m.Name));
        _byKey = members is [{ Key: >= 0 }, ..] ? [] : null;
        Span<byte> header = stackalloc byte[5];
        for (var i = 0; i < members.Length; i++)
        {
            var (_, key, traits) = members[i];
            if (_byKey is null)
            {
                MessagePackPrimitives.TryWriteStringHeader(header, (uint)_names[i].Length, out var length);
                Prefixes[i] = new([.. header[..length], .. _names[i]], traits);
                Count += traits.HasFlag(MemberTraits.NotWritten) ? 0 : 1;
            }
            else
            {
                _byKey[key] = i;
                Prefixes[i] = new([.. Enumerable.Repeat(MessagePackCode.Nil, key - Count + (traits.HasFlag(MemberTraits.NotWritten) ? 1 : 0))], traits);
                Count = key + 1;
            }
        }

        if (!HasKeys && Count > 0 && members.All(static m => !m.Traits.HasFlag(MemberTraits.NotWritten)))
        {
            MessagePackPrimitives.TryWriteArrayHeader(header, (uint)Count, out var length);
            Names = [.. header[..length], .. Prefixes.SelectMany(static p => p.Bytes)];
            ByPosition = new([.. members.Select(static (m, i) => (m.Name, i, m.Traits))]);
        }
    }

    /// <summary>The entry for <see cref="OmittedNames"/>.</summary>
    public byte[] Names { get; } = [];

    /// <summary>The layout without names; null unless each object has all names.</summary>
    public MemberLayout? ByPosition { get; }

    public (string Name, int Key, MemberTraits Traits)[] Members { get; }

    public Prefix[] Prefixes { get; }

    /// <summary>The length of the map or array that's written.</summary>
    public int Count { get; }

    /// <summary>Null for most types.</summary>
    public IMemberCheck? Check { get; set; }

    public bool HasKeys => _byKey is not null;

    public int Find(int key) => (uint)key < (uint)Members.Length && Members[key].Key == key ? key : _byKey?.GetValueOrDefault(key, -1) ?? -1;

    /// <summary>Begins at <paramref name="start"/>, because the members after a missing one are usually in order.</summary>
    public int Find(ReadOnlySpan<byte> name, int start)
    {
        for (var i = 0; i < _names.Length; i++)
        {
            var index = (start + i) % _names.Length;
            if (name.SequenceEqual(_names[index]))
            {
                return index;
            }
        }

        return -1;
    }

    /// <summary>What comes before a member's value: its name, or a nil for each unused key.</summary>
    internal readonly struct Prefix
    {
        public readonly Vector128<byte> Head;
        public readonly Vector128<byte> Mask;
        public readonly byte[] Bytes;
        public readonly int Length;
        public readonly MemberTraits Traits;

        public Prefix(byte[] bytes, MemberTraits traits)
        {
            (Bytes, Length, Traits) = (bytes, bytes.Length, traits);
            Head = Vector128.Create<byte>([.. bytes, .. new byte[Vector128<byte>.Count]]);
            Mask = Vector128.LessThan(Vector128<byte>.Indices, Vector128.Create((byte)Math.Min(Length, Vector128<byte>.Count)));
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public bool Begins(ReadOnlySpan<byte> bytes) => bytes.Length >= Vector128<byte>.Count && Length <= Vector128<byte>.Count
            ? (Vector128.Create(bytes) & Mask) == Head
            : bytes.StartsWith(Bytes);
    }
}
