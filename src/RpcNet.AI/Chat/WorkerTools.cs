using Microsoft.Extensions.AI;

namespace RpcNet.AI.Chat;

/// <summary>Recognizes tools that run on the worker or at its provider. An answer that has used one is never generated again.</summary>
internal static class WorkerTools
{
    private const string BrokeOff = "The answer broke off after a tool may have run on its worker, so it isn't generated again.";

    /// <param name="content">A part of an answer.</param>
    /// <param name="callersFunctions">The functions that the caller runs itself.</param>
    public static bool MayRun(AIContent content, List<ChatFunction>? callersFunctions) => content switch
    {
        FunctionCallContent call => callersFunctions?.Exists(f => f.Name == call.Name) != true,
        _ => content is ToolCallContent or ToolResultContent,
    };

    public static RpcFaultException Abort() => new(RpcStatusCode.Aborted, $"{BrokeOff} The worker was lost.");

    public static RpcFaultException Abort(RpcFaultException cause) => PublicFaults.Quote(RpcStatusCode.Aborted, BrokeOff, cause);
}
