using System.ComponentModel;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Goes through the members of one object. For generated code only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct MemberCursor
{
    internal readonly MemberLayout Layout;

    /// <summary>The member that's being written or read; negative outside of one.</summary>
    internal int Position = -1;

    private const int Bits = 64;
    private const int End = -2;

    private readonly int _count;
    private readonly bool _isArray;
    private int _entry;

    /// <summary>The number of members that came first and in their usual order. The others are in the two sets.</summary>
    private int _inOrder;
    private ulong _seen;
    private bool[]? _seenBeyond;

    internal MemberCursor(MemberLayout layout, int count = 0, bool isArray = false)
    {
        Layout = layout;
        _count = count;
        _isArray = isArray;
    }

    /// <summary>Whether the message has had a member that this side doesn't know.</summary>
    internal bool HasUnknown { get; private set; }

    internal readonly bool IsConstructing => Position == End;

    internal readonly string? Name => Position < 0 ? null : Layout.Members[Position].Name;

    /// <summary>Moves the reader to the value of the next member that this side knows.</summary>
    /// <returns>The member's index; negative at the end, when all required members have been read.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Next(scoped ref MessageReader reader)
    {
        var (next, prefixes) = (_inOrder, Layout.Prefixes);
        if (next == _entry)
        {
            if ((uint)next < (uint)prefixes.Length)
            {
                ref readonly var prefix = ref prefixes[next];
                if (next < _count && (Layout.HasKeys ? _isArray && prefix.Length == 0 : prefix.Begins(reader.Ahead)))
                {
                    reader.Advance(prefix.Length);
                    Position = next;
                    if (reader.NextCode != MessagePackCode.Nil || (prefix.Traits & (MemberTraits.RefusesNull | MemberTraits.NilIsMissing)) == 0)
                    {
                        _inOrder = _entry = next + 1;
                        return next;
                    }

                    reader.Advance(-prefix.Length);
                }
            }
            else if (next == _count)
            {
                return Position = End;
            }
        }

        return Search(ref reader);
    }

    /// <summary>Whether the message has the member. Errors that follow name it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int index) => IsSeen(Position = index);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal readonly bool IsSeen(int index) => index < _inOrder || (index < Bits ? (_seen & (1UL << index)) != 0 : _seenBeyond?[index] == true);

    /// <summary>HasFlag allocates until the code is optimized, and that would count toward an <see cref="AllocationLimit"/>.</summary>
    private static bool Includes(MemberTraits traits, MemberTraits trait) => (traits & trait) != 0;

    private int Search(scoped ref MessageReader reader)
    {
        var expected = Position + 1;
        while (_entry < _count)
        {
            Position = -1;
            Position = _isArray ? Layout.Find(_entry) : Layout.HasKeys ? Layout.Find(reader.ReadInt32()) : Layout.Find(reader.ReadUtf8(), expected);
            _entry++;
            var ifNil = Position >= 0 && reader.NextCode == MessagePackCode.Nil ? Layout.Prefixes[Position].Traits : MemberTraits.None;
            if (Position < 0 || Includes(ifNil, MemberTraits.NilIsMissing))
            {
                HasUnknown |= Position < 0;
                reader.Skip();
                continue;
            }

            Mark();
            if (Includes(ifNil, MemberTraits.RefusesNull) && !reader.IsLenient)
            {
                NullMembers.ThrowUnlessAllowed("The value");
            }

            return Position;
        }

        for (Position = _inOrder; Position < Layout.Prefixes.Length; Position++)
        {
            if (Includes(Layout.Prefixes[Position].Traits, MemberTraits.Required) && !IsSeen(Position) && !reader.IsLenient)
            {
                throw new InvalidDataException("A required member is missing");
            }
        }

        return Position = End;
    }

    private void Mark()
    {
        if (IsSeen(Position))
        {
            throw new InvalidDataException("The message has a member twice");
        }

        if (Position < Bits)
        {
            _seen |= 1UL << Position;
        }
        else
        {
            (_seenBeyond ??= new bool[Layout.Prefixes.Length])[Position] = true;
        }
    }
}
