using RpcNet.Threading;

namespace RpcNet.Cluster.Director;

/// <summary>The token of a client, for its questions to directors.</summary>
/// <param name="limit">How long it may take to get the token.</param>
/// <param name="get">Returns metadata with the current token.</param>
internal sealed class DirectorCredentials(TimeSpan limit, Func<CancellationToken, Task<RpcMetadata>> get)
{
    /// <exception cref="RpcFaultException">Unauthenticated: the application's code has failed or takes too long.</exception>
    public async Task<RpcMetadata> GetAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            // All callers share the answer, so the code mustn't find the user of the request that happens to start the question.
            var getting = BackgroundTasks.RunDetached(() => get(cancellationToken));
            return await getting.WaitAsync(limit, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var message = $"The client can't get a token for the director: {e.Message}";
            throw new RpcFaultException(RpcStatusCode.Unauthenticated, message, innerException: e);
        }
    }
}
