using System.Buffers;
using System.Collections;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>The base of the codecs for classes, structs and tuples. For generated code only.</summary>
/// <typeparam name="T">The type.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ObjectCodec<T> : MessageCodec<T>, IObjectCodec
{
    private readonly MemberLayout _layout;
    private readonly Type? _openType = typeof(T).IsSealed ? null : typeof(T);

    /// <summary>Creates the codec.</summary>
    /// <param name="members">The members in their order on the wire. The key is -1 if they travel by name.</param>
    protected ObjectCodec(params (string Name, int Key, MemberTraits Traits)[] members)
    {
        _layout = new(members);
    }

    internal MemberLayout Layout => _layout;

    bool IObjectCodec.CorrectsMembers => Array.Exists(_layout.Members, static m => m.Traits.HasFlag(MemberTraits.Corrected));

    object? IObjectCodec.ReadCollection(ReadOnlyMemory<byte> bytes, string name, object? owner)
    {
        var reader = new MessageReader(bytes) { IsLimited = AllocationLimit.IsSet };
        return ReadCollection(ref reader, name, owner);
    }

    /// <inheritdoc/>
    public sealed override void Write(ref MessageWriter writer, T value) => Write(ref writer, value, firstEntry: null);

    /// <param name="firstEntry">A name and a value in MessagePack, for a type without keys.</param>
    internal void Write(ref MessageWriter writer, T value, byte[]? firstEntry)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        if (_openType is not null && !ReferenceEquals(value.GetType(), _openType))
        {
            DerivedValues<T>.Check(value.GetType());
        }

        var members = new MemberCursor(
            firstEntry is null ? writer.BeginObject(_layout) : UnionTags.BeginInline(ref writer, _layout, firstEntry));
        try
        {
            writer.Enter();
            WriteMembers(ref writer, ref members, value);
            writer.Leave();
        }
        catch (Exception) when (writer.Path.AddMember(members.Name, value))
        {
            throw;
        }
    }

    /// <inheritdoc/>
    public sealed override T Read(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return default!;
        }

        if (reader.NextCode == MessagePackCode.Map32 && BuiltObjects.Read(ref reader) is { } built)
        {
            return (T)built;
        }

        reader.Enter();
        var members = reader.BeginObject(_layout);
        try
        {
            var value = ReadMembers(ref reader, ref members);
            if (_layout.Check is { } check)
            {
                members.Position = -1;
                check.CheckPresent(members);
            }

            reader.Leave();
            return value;
        }
        catch (Exception) when (members.IsConstructing ? reader.Path.AddConstructor() : reader.Path.AddMember(members.Name))
        {
            throw;
        }
    }

    /// <summary>Gets a member for the shape.</summary>
    public abstract object? GetMember(T value, int index);

    /// <summary>Sets a member for the shape, unless only the constructor can.</summary>
    public abstract void SetMember(ref T value, int index, object? member);

    /// <summary>Calls the constructor for the shape. The arguments are at the indexes of their members.</summary>
    public abstract T Create(object?[] members);

    /// <summary>Adds each member to the shape.</summary>
    public abstract void Describe(ObjectShape<T> shape);

    /// <summary>Combines the results of <see cref="MessageCodec{T}.Hash"/>.</summary>
    protected static int Combine(int first, int second) => KeyedHash.Of(((long)first << 32) | (uint)second);

    /// <summary>Whether two values are equal, or have equal items.</summary>
    protected static bool Same<TMember>(TMember first, TMember second) =>
        EqualityComparer<TMember>.Default.Equals(first, second)
        || (!IsDefault(first) && !IsDefault(second) && first is IEnumerable a && second is IEnumerable b && a.Cast<object>().SequenceEqual(b.Cast<object>()));

    /// <summary>Whether what the constructor has made is written just like what was received.</summary>
    protected static bool SameOnTheWire<TMember>(MessageCodec<TMember> codec, TMember made, TMember received)
    {
        try
        {
            return made is not null && Bytes(codec, made).SequenceEqual(Bytes(codec, received));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }

    /// <summary>Returns a received member that's declared without "?". Null is refused, unless the contract allows it.</summary>
    protected static TMember CheckNull<TMember>(TMember member, string name)
    {
        if (member is null)
        {
            NullMembers.ThrowUnlessAllowed(name);
        }

        return member;
    }

    /// <summary>Tells the sender that a member that's declared without "?" is null. Returns null, for the caller to write.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    protected TMember NoteNull<TMember>(MessageCodec<TMember> codec, int index)
    {
        var (name, _, traits) = _layout.Members[index];
        var mayBeRefused = NullMembers.IsNoting && !traits.HasFlag(MemberTraits.NilIsMissing);

        // A converter can write null as another value, which the receiver accepts.
        if (mayBeRefused && Bytes(codec, default!) is [MessagePackCode.Nil])
        {
            NullMembers.Note(typeof(T), name);
        }

        return default!;
    }

    /// <summary>Whether all bits are zero. Equals wouldn't tell 0.00 from 0.</summary>
    protected static bool IsDefault<TMember>(TMember member) =>
        !MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<TMember, byte>(ref member), Unsafe.SizeOf<TMember>()).ContainsAnyExcept((byte)0);

    /// <summary>Whether the constructor changes a member that has passed it before.</summary>
    protected bool ConstructorChanges(T value, int index)
    {
        try
        {
            object?[] members = [.. _layout.Members.Select((m, i) => m.Traits.HasFlag(MemberTraits.Parameter) ? GetMember(value, i) : null)];
            return !Same(members[index], GetMember(Create(members), index));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A constructor that refuses its own result doesn't normalize. A cast fails if a parameter has another type than its member.
            return e is not InvalidCastException;
        }
    }

    /// <summary>Writes all members.</summary>
    protected abstract void WriteMembers(ref MessageWriter writer, ref MemberCursor members, T value);

    /// <summary>Reads all members and creates the object.</summary>
    protected abstract T ReadMembers(ref MessageReader reader, ref MemberCursor members);

    /// <summary>Reads one member, if it's a collection that may have a comparer. Returns null for others.</summary>
    protected virtual object? ReadCollection(ref MessageReader reader, string name, object? owner) => null;

    private protected override ITypeShape<T> CreateShape() => new ObjectShape<T>(this, _layout).Shape;

    private static ReadOnlySpan<byte> Bytes<TMember>(MessageCodec<TMember> codec, TMember member)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessageWriter(buffer);
        codec.Write(ref writer, member);
        writer.Flush();
        return buffer.WrittenSpan;
    }
}
