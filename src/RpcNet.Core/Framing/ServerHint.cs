namespace RpcNet.Framing;

/// <summary>Names the server in a fault whose full reason is in that server's log.</summary>
/// <remarks>The client adds the name, so servers of every version get one, and no server tells it to an outside caller.</remarks>
internal static class ServerHint
{
    private const string Start = " (RpcNet server: ";

    /// <summary>Returns the fault's message. A fault that a handler has passed on keeps the name of the first server.</summary>
    public static string Add(RpcFaultException fault, RpcMethod method, string server)
    {
        var message = fault.Message;
        var isLogged = message.EndsWith("See the server's log for the reason.", StringComparison.Ordinal)
            || message == $"The result of {method.FullName} can't be serialized.";
        return isLogged && fault is { Origin: FaultOrigin.Server, ErrorName: null } ? $"{message}{Start}{server})" : message;
    }

    /// <summary>Returns a message for an outside caller, who must not learn names and addresses.</summary>
    public static string Remove(string message) => message.Split(Start, 2)[0];
}
