namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>A pending operation of the application that a loop completes at the end of a turn.</summary>
internal interface ICompletion
{
    LoopMember Owner { get; }

    void Complete();
}
