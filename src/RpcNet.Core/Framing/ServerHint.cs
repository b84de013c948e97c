namespace RpcNet.Framing;

/// <summary>Names the server in a fault whose full reason is in that server's log.</summary>
/// <remarks>The client adds the name, so servers of every version get one, and no server tells it to an outside caller.</remarks>
internal static class ServerHint
{
    /// <summary>Returns the fault's message.</summary>
    public static string Add(RpcFaultException fault, RpcMethod method, string server)
    {
        var message = fault.Message;
        var isLogged = message.EndsWith(PublicFaults.SeeLog, StringComparison.Ordinal)
            || message == $"The result of {method.FullName} can't be serialized.";
        return isLogged && fault is { Origin: FaultOrigin.Server, ErrorName: null } ? $"{message}{RpcFaultException.ServerHintStart}{server})" : message;
    }
}
