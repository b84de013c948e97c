namespace RpcNet.Messages;

/// <summary>An <see cref="ObjectCodec{T}"/> of any type.</summary>
internal interface IObjectCodec
{
    /// <summary>Whether a constructor or setter may change a value, which the receiver then undoes.</summary>
    bool CorrectsMembers { get; }

    /// <summary>Returns the object that a receiver builds from a map of members.</summary>
    object ReadObject(ReadOnlyMemory<byte> members);
}
