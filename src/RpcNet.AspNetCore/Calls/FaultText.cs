using System.Text.Json;

namespace RpcNet.AspNetCore.Calls;

/// <summary>Shows the fault of a call with JSON to a person, on the dashboard and in the rpcnet tool.</summary>
internal static class FaultText
{
    /// <summary>The message, the invalid members that it leaves out, and the declared error with its data.</summary>
    public static string Of(RpcFaultException fault)
    {
        var parts = fault.ValidationErrors.SelectMany(static member => member.Value.Select(message => $"{member.Key}: {message}"))
            .Where(part => !fault.Message.Contains(part, StringComparison.Ordinal)).Prepend(fault.Message);
        var data = fault.ErrorData.Select(static member => $"\"{member.Key}\":{(member.Value as JsonElement?)?.GetRawText()}");
        return string.Join(' ', fault.ErrorName is null ? parts : parts.Append($"{fault.ErrorName} {{{string.Join(',', data)}}}"));
    }
}
