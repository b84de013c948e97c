namespace RpcNet.Server.Internal;

/// <summary>A call's entry in the list that operators see.</summary>
/// <remarks>It's a field of the call, so that it costs no allocation. Don't copy it.</remarks>
internal struct CallListing
{
    /// <summary>A pooled call keeps its node.</summary>
    public LinkedListNode<IncomingCall>? Node;

    /// <summary>Null until an operator has seen the call.</summary>
    public string? Id;

    /// <summary>Null until an operator cancels the call. It completes when the handler has ended.</summary>
    public TaskCompletionSource? Cancellation;
}
