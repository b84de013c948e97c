using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace RpcNet.Hosting.Admin;

/// <summary>Shows the fault of a call with JSON to a person, on the dashboard and in the rpcnet tool.</summary>
internal static class FaultText
{
    /// <summary>The message, the invalid members that it leaves out, the declared error with its data, the details and the trailers.</summary>
    public static string Of(RpcFaultException fault)
    {
        var parts = fault.ValidationErrors.SelectMany(static member => member.Value.Select(message => $"{member.Key}: {message}"))
            .Where(part => !fault.Message.Contains(part, StringComparison.Ordinal)).Prepend(fault.Message);
        var data = fault.ErrorData.Select(static member => $"\"{member.Key}\":{(member.Value as JsonElement?)?.GetRawText()}");
        parts = fault.ErrorName is null ? parts : parts.Append($"{fault.ErrorName} {{{string.Join(',', data)}}}");
        parts = fault.Details.IsEmpty ? parts : parts.Append(FormatDetails(fault.Details.Span));
        parts = fault.Trailers.Count == 0 ? parts : parts.Append($"Trailers: {string.Join(", ", fault.Trailers.Select(static t => $"{t.Key}={t.Value}"))}");
        return string.Join(' ', parts);
    }

    private static string FormatDetails(ReadOnlySpan<byte> details) =>
        Utf8.IsValid(details) && Encoding.UTF8.GetString(details) is var text && !text.Any(static c => char.IsControl(c) && !char.IsWhiteSpace(c))
            ? $"Details: {text}"
            : $"Details in base64: {Convert.ToBase64String(details)}";
}
