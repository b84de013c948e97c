namespace RpcNet;

/// <summary>Tells a lack of memory from a message that is malformed.</summary>
internal static class MemoryFailures
{
    /// <summary>Whether memory ran out. Serializers wrap that exception like any other, some once for each level of the message.</summary>
    public static bool IsOutOfMemory(this Exception exception)
    {
        for (var cause = exception; cause is not null and not RpcFaultException; cause = cause.InnerException)
        {
            if (cause is OutOfMemoryException or MemoryExhaustedException)
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>Ends a call before the process runs out of memory. It's handled like a failed allocation.</summary>
internal sealed class MemoryExhaustedException() : Exception("Calls hold more than RpcNet's memory budget.");
