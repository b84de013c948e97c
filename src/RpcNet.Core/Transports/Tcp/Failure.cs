namespace RpcNet.Transports.Tcp;

/// <summary>Why an engine ended or refused a connection, as it tells the peer.</summary>
internal enum Failure
{
    /// <summary>The listener has no room for another connection.</summary>
    Refused = 1,

    /// <summary>The client's certificate is missing or wasn't accepted.</summary>
    AuthenticationFailed = 2,

    /// <summary>There's no common application protocol.</summary>
    ApplicationProtocolMismatch = 3,

    /// <summary>The peer violated the framing.</summary>
    ProtocolViolation = 4,

    /// <summary>Nothing arrived within the idle timeout.</summary>
    Idle = 5,

    /// <summary>The engine has a defect.</summary>
    Internal = 6,

    /// <summary>The server doesn't have the connection that the client wants to continue.</summary>
    UnknownConnection = 7,
}

internal static class Failures
{
    /// <summary>The exception for a failure that the peer reports.</summary>
    public static TransportException FromPeer(long failure) => (Failure)failure switch
    {
        Failure.Refused => new(TransportError.ConnectionRefused, "The peer has no room for another connection."),
        Failure.AuthenticationFailed => new(TransportError.AuthenticationFailed, "The peer didn't accept this side's certificate, or requires one."),
        Failure.ApplicationProtocolMismatch => new(
            TransportError.ApplicationProtocolMismatch, "The peer and this side support no common application protocol (ALPN)."),
        Failure.Idle => new(TransportError.ConnectionIdle, "The peer received nothing within the idle timeout."),
        Failure.ProtocolViolation => new(TransportError.ProtocolViolation, "The peer reports a protocol violation of this side."),
        Failure.UnknownConnection => new(TransportError.ConnectionAborted, "The server that answers doesn't have this connection."),
        _ => new(TransportError.ConnectionAborted, $"The peer's engine ended the connection (failure {failure})."),
    };

    public static TransportException Violation(string what) => new(TransportError.ProtocolViolation, $"The peer violated the protocol: {what}.");
}
