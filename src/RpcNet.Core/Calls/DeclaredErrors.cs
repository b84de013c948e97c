namespace RpcNet;

/// <summary>Converts between declared errors and the faults that carry them from the server's filters to the generated client.</summary>
internal static class DeclaredErrors
{
    /// <summary>Returns the method's declaration of an exception's class, or of its nearest base class; null without one.</summary>
    public static RpcDeclaredError? Find(RpcMethod method, Exception exception)
    {
        for (var type = ErrorIn(exception).GetType(); type is not null; type = type.BaseType)
        {
            foreach (var declared in method.Errors)
            {
                if (declared.Type == type)
                {
                    return declared;
                }
            }
        }

        return null;
    }

    /// <summary>Returns the fault that a server sends for an exception; null if the exception is unexpected.</summary>
    /// <remarks>If an error's data can't be written, the fault has none, and its inner exception says why.</remarks>
    public static RpcFaultException? ToFault(RpcMethod method, Exception exception, IRpcSerializer serializer)
    {
        if (Find(method, exception) is not { } declared)
        {
            // Another service's error keeps its status, like any fault of a nested call. Its name and data aren't part of this contract.
            var fault = RpcFaultException.Of(exception);
            var staysAsItIs = fault is null or { SerializedError: null, Trailers.WithheldKeys: null };
            return staysAsItIs ? fault : PassOn(fault!, fault!.Message, exception, error: null);
        }

        var (error, message, serialized) = (ErrorIn(exception), declared.Name, new SerializedError(declared.Name));
        Exception? problem = null;
        try
        {
            message = error.Message;
            serialized = declared.Write(error, serializer);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            (problem, message) = (e, $"{message} (the error's data can't be serialized)");
        }

        return error is RpcFaultException derived
            ? PassOn(derived, message, problem, serialized)
            : new RpcFaultException(declared.Status, message, innerException: problem) { SerializedError = serialized };
    }

    /// <summary>Returns a fault that has arrived, with its error if the caller declares it.</summary>
    public static RpcFaultException Restore(RpcMethod method, RpcFaultException fault, IRpcSerializer serializer)
    {
        if (fault.SerializedError is not { Members: { } members } serialized || method.Errors.FirstOrDefault(e => e.Name == serialized.Name) is not { } declared)
        {
            return fault;
        }

        try
        {
            var error = declared.Read(members, fault.Message, serialized.BaseMessage, serializer);
            fault.ErrorData = declared.Members.Where(m => m.IsPublic && members.ContainsKey(m.Name)).ToDictionary(static m => m.Name, m => m.GetValue(error));
            fault.Carry(error);
            return fault;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Unreadable(fault, e);
        }
    }

    /// <summary>Returns an ordinary fault instead of an error with a part of its data.</summary>
    public static RpcFaultException Unreadable(RpcFaultException fault, Exception cause) =>
        Copy(fault, $"{fault.Message} (the error's data can't be read)", cause, fault.SerializedError, fault.Trailers);

    /// <summary>A batch gives each of its calls a marked wrapper of one exception. An application's wrappers stay closed.</summary>
    private static Exception ErrorIn(Exception exception) => (exception as RpcFaultException)?.Error
        ?? (exception.InnerException is { } cause && exception.Data.Contains(RpcFaultException.BatcherMark) ? cause : exception);

    private static RpcFaultException PassOn(RpcFaultException fault, string message, Exception? cause, SerializedError? error) =>
        Copy(fault, message, cause, error, fault.Trailers.Only(fault.MayPassOn));

    private static RpcFaultException Copy(
        RpcFaultException fault, string message, Exception? cause, SerializedError? error, RpcMetadata trailers) =>
        new(fault.Status, message, fault.Details, cause)
        {
            MayHaveExecuted = fault.MayHaveExecuted,
            Trailers = trailers,
            ValidationErrors = fault.ValidationErrors,
            Origin = fault.Origin,
            PublicMessage = fault.PublicMessage == fault.Message ? message : fault.PublicMessage,
            SerializedError = error,
        };
}
