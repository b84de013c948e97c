namespace RpcNet;

/// <summary>Gives the doors and other packages the rule of <see cref="RpcFaultException.PublicMessage"/>.</summary>
internal static class PublicFaults
{
    /// <summary>The end of a message that hides its reason. The client then adds the server's name.</summary>
    public const string SeeLog = "See the server's log for the reason.";

    /// <summary>Returns the text of a fault that may leave this process.</summary>
    public static string Describe(RpcFaultException fault) => fault.PublicMessage ?? fault.Status switch
    {
        RpcStatusCode.Unavailable => "The service is unavailable.",
        RpcStatusCode.DeadlineExceeded => "Deadline Exceeded",
        _ => $"The call failed with {fault.Status}.",
    };

    /// <summary>Whether a caller gets less than the fault's message, so that the message belongs in the log.</summary>
    public static bool HidesText(RpcFaultException fault) => fault.PublicMessage != fault.Message;

    /// <summary>Creates a fault whose message a server sends only with detailed errors, and which the caller has logged.</summary>
    public static RpcFaultException CreateLogged(
        RpcStatusCode status, string message, string publicMessage, Exception? cause, bool mayHaveExecuted, RpcMetadata trailers) =>
        new(status, message, innerException: cause)
        {
            MayHaveExecuted = mayHaveExecuted,
            Trailers = trailers,
            PublicMessage = publicMessage,
            IsLogged = true,
        };

    /// <summary>Creates a fault whose message quotes another fault, and which hides as much as that one.</summary>
    public static RpcFaultException Quote(RpcStatusCode status, string summary, RpcFaultException cause) =>
        new(status, $"{summary} {cause.Message}", innerException: cause) { PublicMessage = $"{summary} {Describe(cause)}" };

    /// <summary>Creates a fault with only the status and the text of a nested call's fault.</summary>
    public static RpcFaultException PassOnText(RpcFaultException nested) =>
        new(nested.Status, nested.Message, innerException: nested) { PublicMessage = HidesText(nested) ? null : nested.Message };

    /// <summary>Returns what a server sends instead of a fault that <see cref="HidesText"/>.</summary>
    public static RpcFaultException Hide(RpcFaultException fault, RpcMethod method)
    {
        // Another server's text would send the reader to the wrong log, and name a method that the caller doesn't know.
        var message = fault is { Origin: not FaultOrigin.Server, PublicMessage: { } own } ? own : $"{method.FullName} failed. {SeeLog}";
        return new(fault.Status, message, fault.Details, fault)
        {
            MayHaveExecuted = fault.MayHaveExecuted || fault is not { Origin: FaultOrigin.Application, IsFromBatcher: false },
            Trailers = fault.Trailers,
            ValidationErrors = fault.ValidationErrors,
            Origin = fault.Origin,
            SerializedError = fault.SerializedError,
            PublicMessage = message,
        };
    }
}
