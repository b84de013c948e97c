namespace RpcNet.Messages;

/// <summary>An <see cref="ObjectCodec{T}"/> of any type.</summary>
internal interface IObjectCodec
{
    /// <summary>Whether a constructor or setter may change a value, which the receiver then undoes.</summary>
    bool CorrectsMembers { get; }
}
