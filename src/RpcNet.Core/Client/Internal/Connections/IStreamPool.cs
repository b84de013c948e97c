namespace RpcNet.Client.Internal;

/// <summary>Finds a stream for an attempt among the connections to one server. It may be called concurrently.</summary>
internal interface IStreamPool
{
    /// <summary>Opens the attempt's stream on whichever connection has room first. The caller disposes the attempt.</summary>
    /// <param name="preferred">The connection whose turn it is. If it stops being ready, the wait ends with a fault.</param>
    ValueTask<StreamAttempt> OpenAsync(StreamCalls preferred, RpcMethod method, CallSetup setup, CancellationToken cancellationToken);
}
