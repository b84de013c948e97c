namespace RpcNet.Client.Internal;

/// <summary>Takes the calls for which a connection has no room, because streaming calls hold its streams.</summary>
/// <remarks>It may be called concurrently.</remarks>
internal interface IStreamOverflow
{
    /// <summary>Opens the attempt's stream on whichever connection to the server has room first. The caller disposes the attempt.</summary>
    /// <param name="full">The calls of the connection that had no room.</param>
    ValueTask<StreamAttempt> OpenAsync(StreamCalls full, RpcMethod method, CallSetup setup, CancellationToken cancellationToken);
}
