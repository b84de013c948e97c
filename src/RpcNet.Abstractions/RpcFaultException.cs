namespace RpcNet;

/// <summary>A call ended with a status other than <see cref="RpcStatusCode.Ok"/>.</summary>
/// <remarks>
/// A handler throws it to return a status to the caller. Any other exception becomes <see cref="RpcStatusCode.Internal"/> without its
/// message, unless detailed errors are enabled. If the caller cancels the call itself, it gets an
/// <see cref="OperationCanceledException"/> instead.
/// </remarks>
public class RpcFaultException : Exception
{
    /// <summary>Creates a fault.</summary>
    /// <param name="status">Any code except <see cref="RpcStatusCode.Ok"/>.</param>
    /// <param name="message">A message for people. It's sent to the caller.</param>
    /// <param name="details">Application-defined data, sent to the caller. By default at most 8 KiB together with the message.</param>
    /// <param name="innerException">The cause. It isn't sent to the caller.</param>
    public RpcFaultException(
        RpcStatusCode status,
        string message,
        ReadOnlyMemory<byte> details = default,
        Exception? innerException = null)
        : base(message, innerException)
    {
        if (status == RpcStatusCode.Ok)
        {
            throw new ArgumentOutOfRangeException(nameof(status), "A fault can't have the status Ok.");
        }

        Status = status;
        Details = details;
    }

    /// <summary>The status.</summary>
    public RpcStatusCode Status { get; }

    /// <summary>Application-defined data; empty without any.</summary>
    public ReadOnlyMemory<byte> Details { get; }

    /// <summary>
    /// Whether the handler might have started. False if it certainly didn't, for example because the connection or the call was refused. Then
    /// you can safely send the call again, even if it isn't idempotent.
    /// </summary>
    public bool MayHaveExecuted { get; init; } = true;

    /// <summary>Metadata that the server sends with the status. A handler can add to it before it throws the exception.</summary>
    public RpcMetadata Trailers { get; init; } = new();

    internal FaultOrigin Origin { get; init; }
}
