namespace RpcNet.Messages;

/// <summary>An <see cref="ObjectCodec{T}"/> of any type.</summary>
internal interface IObjectCodec
{
    /// <summary>Whether a constructor or setter may change a value, which the receiver then undoes.</summary>
    bool CorrectsMembers { get; }

    /// <summary>Reads a member's collection with the comparer that the receiver gives it. Returns null if it gives none.</summary>
    /// <param name="bytes">The collection's MessagePack.</param>
    /// <param name="name">The member's name.</param>
    /// <param name="owner">The object; null before its constructor has run.</param>
    object? ReadCollection(ReadOnlyMemory<byte> bytes, string name, object? owner);
}
