namespace RpcNet.Client.Internal;

/// <summary>What a call does after an attempt has failed.</summary>
internal enum RetryAction
{
    Fail,

    /// <summary>Goes to a server that it hasn't tried.</summary>
    OtherServer,

    /// <summary>Goes to another server or, if there's none, to the same one on a new connection.</summary>
    Reconnect,

    /// <summary>Goes to another server or, if there's none, to the same one after a pause.</summary>
    Wait,
}

/// <summary>What sending a call again costs.</summary>
internal enum RetryCost
{
    /// <summary>Nothing: the attempt never reached a service.</summary>
    None,

    /// <summary>One of the call's attempts. The server is lost, so the cluster's load doesn't grow.</summary>
    Attempt,

    /// <summary>One of the call's attempts, and one retry of the channel's budget.</summary>
    Budget,
}

/// <summary>The answer of <see cref="RetryPolicy"/>.</summary>
internal readonly record struct RetryDecision(RetryAction Action, RetryCost Cost, string Reason)
{
    /// <summary>With <see cref="RetryAction.Wait"/>: the pause that the server has asked for.</summary>
    public TimeSpan Pause { get; init; }
}

/// <summary>What <see cref="RetryPolicy"/> needs to know about a call.</summary>
/// <param name="IsIdempotent">Whether the method may run twice.</param>
/// <param name="IsCommitted">Whether the call is tied to its attempt, for example because its input has been read.</param>
/// <param name="HasAttemptsLeft">Whether <see cref="RpcRetryOptions.MaxAttempts"/> allows another attempt.</param>
/// <param name="HasOtherServer">Whether there's a server that the call hasn't tried.</param>
internal readonly record struct RetryState(bool IsIdempotent, bool IsCommitted, bool HasAttemptsLeft, bool HasOtherServer);

/// <summary>Decides whether a call is sent again, for every kind of call and target.</summary>
internal static class RetryPolicy
{
    public static RetryDecision Decide(RpcFaultException fault, in RetryState call)
    {
        var decision = fault switch
        {
            _ when call.IsCommitted => Fail("it's tied to this attempt"),
            { Origin: FaultOrigin.Local } => Fail("it failed in this process"),
            { Origin: FaultOrigin.Withheld, Status: not RpcStatusCode.Unimplemented } =>
                call.HasOtherServer ? new(RetryAction.OtherServer, RetryCost.None, "the server can't take it") : Fail("no server can take it"),
            { ErrorName: not null } => Fail("the service has answered with a declared error"),
            _ when ForbidsRetry(fault) => Fail("the service has asked for no retry"),
            { MayHaveExecuted: true } when !call.IsIdempotent => Fail("it may have run and isn't idempotent"),
            { Origin: FaultOrigin.Backpressure } => new(RetryAction.Wait, RetryCost.None, "the server has no room for it yet"),
            { Origin: FaultOrigin.Connection } =>
                new(RetryAction.Reconnect, fault.MayHaveExecuted ? RetryCost.Attempt : RetryCost.None, "its connection was lost"),
            { Status: RpcStatusCode.Unavailable or RpcStatusCode.Unimplemented, MayHaveExecuted: false } =>
                new(RetryAction.OtherServer, RetryCost.None, "it didn't reach a service"),
            { Status: RpcStatusCode.Unavailable } or { Status: RpcStatusCode.ResourceExhausted, MayHaveExecuted: false } =>
                call.IsIdempotent || call.HasOtherServer
                    ? new(call.IsIdempotent ? RetryAction.Wait : RetryAction.OtherServer, RetryCost.Budget, "the server is busy")
                    : Fail("all servers are busy"),
            _ => Fail("the server has answered"),
        };
        return Limit(decision, call);
    }

    /// <summary>Whether a service has sent gRPC's negative pushback.</summary>
    public static bool ForbidsRetry(RpcFaultException fault) => fault.Trailers[OutsideHeaders.RetryPushback] is ['-', ..];

    /// <summary>Ends a call that can't pay for a decision with one of its attempts.</summary>
    public static RetryDecision Limit(RetryDecision decision, in RetryState call) =>
        decision.Cost == RetryCost.None || call.HasAttemptsLeft ? decision : Fail("it has reached MaxAttempts");

    /// <summary>
    /// Whether the server doesn't know the method or the serializer. If a handler itself returned Unimplemented, it has run, and this is
    /// false.
    /// </summary>
    public static bool IsUnknownMethod(RpcFaultException? fault) => fault is { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false };

    public static RetryDecision Fail(string reason) => new(RetryAction.Fail, RetryCost.None, reason);
}
