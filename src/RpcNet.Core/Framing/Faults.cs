using System.Collections.ObjectModel;
using System.Net.Sockets;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>Creates the faults of calls, and reads them.</summary>
internal static class Faults
{
    /// <summary>Clients recognize this message, so it must not change.</summary>
    public const string FullBudget = "The server's memory budget is full. Try again later.";

    /// <summary>The reason of a GOAWAY whose server goes on running. Clients recognize it by this text.</summary>
    public const string MaxAge = "the connection has reached its maximum age";

    /// <summary>The reason of a GOAWAY whose server stops. Clients recognize it by this text.</summary>
    public const string ShuttingDown = "the server is shutting down";

    /// <summary>Why a client retires a connection that has had no calls.</summary>
    public const string Idle = "the connection was idle";

    /// <summary>gRPC's trailer for the pause before a retry. A negative value forbids the retry.</summary>
    public const string RetryPushback = "grpc-retry-pushback-ms";

    public static RpcFaultException ToException(in FrameHeader header, in FrameExtension extension)
    {
        var status = header.Argument is > 0 and <= (uint)RpcStatusCode.Unauthenticated
            ? (RpcStatusCode)header.Argument
            : RpcStatusCode.Unknown;
        return new RpcFaultException(status, extension.Message ?? $"The call ended with {status}.", extension.Details)
        {
            MayHaveExecuted = (header.Flags & FrameFlags.NotExecuted) == 0,
            Origin = header.Flags.HasFlag(FrameFlags.NotExecuted | FrameFlags.SendLater) ? FaultOrigin.Backpressure : FaultOrigin.Server,
            Trailers = extension.Trailers ?? new RpcMetadata(),
            SerializedError = extension.Fault?.Error,
            ValidationErrors = extension.Fault?.Invalid ?? ReadOnlyDictionary<string, string[]>.Empty,
        };
    }

    /// <summary>The server's answer to a call whose caller has left.</summary>
    public static RpcFaultException Cancelled(RpcMethod method) => new(RpcStatusCode.Cancelled, $"{method.FullName} was cancelled.");

    /// <summary>The request can't be serialized, so it wasn't sent.</summary>
    public static RpcFaultException RequestFailure(RpcMethod method, Exception e) => (e.IsOutOfMemory() ? OutOfMemory(atServer: false, e) : e) is RpcFaultException fault
        ? new RpcFaultException(fault.Status, fault.Message, fault.Details, fault.InnerException)
        {
            MayHaveExecuted = false,
            Origin = fault.Origin == FaultOrigin.Withheld ? FaultOrigin.Withheld : FaultOrigin.Local,
            PublicMessage = fault.PublicMessage,
        }
        : new RpcFaultException(RpcStatusCode.InvalidArgument, RpcSerializationException.Explain(e, $"The arguments of {method.FullName} can't be serialized"), innerException: e)
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Local,
        };

    /// <summary>What a server's fault says if it can't read a request or an item. Clients recognize it, so it must not change.</summary>
    public static string DescribeUnreadableArguments(RpcMethod method) => $"The arguments of {method.FullName} can't be read";

    /// <summary>This process has no memory to receive, read or write a message. That says nothing against the message.</summary>
    public static RpcFaultException OutOfMemory(bool atServer, Exception cause)
    {
        var message = $"The {(atServer ? "server" : "client")} ran out of memory for a message. Use smaller messages, or give it more memory.";
        return new(RpcStatusCode.ResourceExhausted, message, innerException: cause) { Origin = FaultOrigin.Local, PublicMessage = message };
    }

    /// <summary>The server's answer is missing or can't be used. The message stays in this process.</summary>
    public static RpcFaultException BadResponse(RpcStatusCode status, string message, Exception? cause = null) =>
        new(status, message, innerException: cause) { PublicMessage = null };

    /// <summary>A filter must either call the next delegate or set a response.</summary>
    public static InvalidOperationException MissingResponse(RpcMethod method) =>
        new($"A filter returned without a response for {method.FullName}. It must call next or set context.Response.");

    /// <summary>A server in another language that ignores the key "forwarded" would take the outside caller for the gateway.</summary>
    public static RpcFaultException CannotForward(object server) =>
        new(RpcStatusCode.Unavailable, $"The server at {server} can't take forwarded calls, because it would give them this process's rights. Its SETTINGS lack ReadsForwarded.")
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Withheld,
        };

    /// <summary>Like a server without the method, this one is avoided while its connection lasts, and isn't ejected.</summary>
    public static RpcFaultException CannotForwardUser(object server) => new(
        RpcStatusCode.Unimplemented,
        $"The server at {server} doesn't accept forwarded users. Call AcceptForwardedUsers() there.")
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Withheld,
    };

    public static RpcFaultException CannotCallAsUser() => new(
        RpcStatusCode.Unauthenticated,
        "WithUser needs the client of a host with AddCluster, because servers believe only members. Others can send a token.")
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Local,
    };

    /// <summary>There's no connection to the server, so nothing was sent.</summary>
    public static RpcFaultException Unreachable(string message, Exception? inner = null) =>
        new(RpcStatusCode.Unavailable, message, innerException: inner) { MayHaveExecuted = false, Origin = FaultOrigin.Connecting };

    /// <summary>The call's connection has ended, or takes no more calls.</summary>
    public static RpcFaultException Unavailable(string message, bool mayHaveExecuted, Exception? inner = null) =>
        new(RpcStatusCode.Unavailable, message, innerException: inner) { MayHaveExecuted = mayHaveExecuted, Origin = FaultOrigin.Connection };

    public static RpcFaultException DeadlineExceeded(RpcMethod method, bool mayHaveExecuted = true) =>
        new(RpcStatusCode.DeadlineExceeded, $"The deadline of {method.FullName} passed.") { MayHaveExecuted = mayHaveExecuted };

    /// <summary>The deadline passed while the call was waiting.</summary>
    /// <param name="wait">What it was doing, such as "waiting for a server".</param>
    /// <param name="cause">Why it had to wait, if that's known.</param>
    public static RpcFaultException DeadlineExceeded(RpcMethod method, bool mayHaveExecuted, string wait, RpcFaultException? cause)
    {
        var why = cause is null || HasOwnMessage(cause) ? cause?.Message : $"The last attempt failed with {cause.Status}.";
        var message = $"The deadline of {method.FullName} passed while {wait}. {why}".TrimEnd();
        return new(RpcStatusCode.DeadlineExceeded, message, innerException: cause)
        {
            MayHaveExecuted = mayHaveExecuted,
            Origin = FaultOrigin.Local,
        };
    }

    /// <summary>Whether the server has answered the call with this fault.</summary>
    public static bool IsAnswer(Exception? error) => error is RpcFaultException { Origin: FaultOrigin.Server };

    public static bool IsUnreachable(RpcFaultException fault) => fault.Origin == FaultOrigin.Connecting;

    /// <summary>
    /// Whether a server that shuts down has turned away a call or its connection. At a WebSocket's URL, it answers with 503.
    /// </summary>
    public static bool IsTurnedAway(RpcFaultException fault) =>
        fault is { Status: RpcStatusCode.Unavailable, MayHaveExecuted: false }
        && (fault.Message.Contains(ShuttingDown, StringComparison.OrdinalIgnoreCase)
            || fault.InnerException is TransportException { HttpStatus: 503 });

    /// <summary>Whether connecting has failed without a word from the server's machine, as it does in an outage.</summary>
    public static bool IsUnanswered(Exception? error) => error switch
    {
        null => false,
        TransportException { Error: TransportError.HandshakeTimeout } => true,
        SocketException socket => socket.SocketErrorCode != SocketError.ConnectionRefused,
        _ => IsUnanswered(error.InnerException),
    };

    /// <summary>Whether RpcNet has written the message in this process, so that it has none of an application's data.</summary>
    public static bool HasOwnMessage(Exception? error) =>
        error is RpcFaultException { Origin: FaultOrigin.Local or FaultOrigin.Connecting or FaultOrigin.Connection };

    public static string Describe(TransportException e) => e.ApplicationErrorCode switch
    {
        RpcErrorCode.Draining => ShuttingDown,
        RpcErrorCode.Unauthorized => "the server didn't authorize this connection",
        RpcErrorCode.ApplicationProtocolNotServed => "the server doesn't support this protocol",
        RpcErrorCode.LimitExceeded => "the server reported that a limit was exceeded",
        RpcErrorCode.ProtocolViolation => "the server reported a protocol violation",
        _ => e.Message.TrimEnd('.'),
    };
}
