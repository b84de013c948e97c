using Microsoft.Extensions.AI;

namespace RpcNet.AI.Chat;

/// <summary>Recognizes tools that run on the worker or at its provider. An answer that has used one is never generated again.</summary>
internal static class WorkerTools
{
    /// <param name="content">A part of an answer.</param>
    /// <param name="callersFunctions">The functions that the caller runs itself.</param>
    public static bool MayRun(AIContent content, List<ChatFunction>? callersFunctions) => content switch
    {
        FunctionCallContent call => callersFunctions?.Exists(f => f.Name == call.Name) != true,
        _ => content is ToolCallContent or ToolResultContent,
    };

    public static RpcFaultException Abort(string cause, Exception? inner = null) => new(
        RpcStatusCode.Aborted, $"The answer broke off after a tool may have run on its worker, so it isn't generated again. {cause}", innerException: inner);
}
