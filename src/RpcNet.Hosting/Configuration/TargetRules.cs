using System.Diagnostics.CodeAnalysis;
using RpcNet.Cluster;
using RpcNet.Input;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Hosting.Configuration;

/// <summary>Decides whether a text is a target that this process can call.</summary>
internal static class TargetRules
{
    public const string Forms =
        "must be an address such as \"orders.example:16000\", members of this process's cluster such as \"cluster:role=worker\", or the workers "
        + "that a director reports, such as \"director:10.0.0.5:16000?role=worker\". Other targets start with \"agents:\" or \"wss://\"";

    /// <summary>Parses a target.</summary>
    /// <param name="text">The text.</param>
    /// <param name="schemes">Additional schemes from the application's target providers.</param>
    /// <param name="target">The target.</param>
    /// <param name="complaint">The error, in the form "must be …".</param>
    public static bool TryParse(
        string text, IEnumerable<string> schemes, out TargetText target, [NotNullWhen(false)] out string? complaint)
    {
        complaint = null;
        text = TypedText.Clean(text);
        target = TargetText.Split(text);
        if (target.Scheme.Length == 0)
        {
            complaint = HostPort.TryParse(text, out _) ? null : WithFix(Forms, text);
        }
        else if (WebSocketEndPoint.Matches(text) && !schemes.Contains(target.Scheme, StringComparer.OrdinalIgnoreCase))
        {
            // RpcTarget reads a URL as it reads an address.
            target = new TargetText("", text);
            complaint = WebSocketEndPoint.Read(text).Problem;
        }
        else if (target.Scheme is TargetText.Cluster or TargetText.Director)
        {
            complaint = !TagExpression.TryParse(target.Tags, out _, out var malformed) ? malformed
                : target.Scheme == TargetText.Director ? CheckDirectors(target.Directors)
                : target.HasAddressAsTags ? "takes tags, such as \"cluster:role=worker\". For a director's address, write \"director:host:port\""
                : null;
        }
        else if (IsOfAgents(target, schemes))
        {
            complaint = !TagExpression.TryParse(target.Tags, out _, out var malformed) ? malformed
                : target.HasAddressAsTags ? "takes tags, such as \"agents:gpu=true\" or \"agents:name=office-1\""
                : null;
        }
        else if (!schemes.Contains(target.Scheme, StringComparer.OrdinalIgnoreCase))
        {
            complaint = target.Scheme == "service"
                ? "needs AddRpcServiceDiscovery() of the package RpcNet.ServiceDiscovery"
                : WithFix(Forms, text);
        }

        return complaint is null;
    }

    /// <summary>An application that has its own provider for the scheme keeps it.</summary>
    public static bool IsOfAgents(TargetText target, IEnumerable<string> schemes) =>
        target.Scheme == TargetText.Agents && !schemes.Contains(target.Scheme, StringComparer.OrdinalIgnoreCase);

    /// <returns>The rule and how to meet it; null if the text is a list of addresses.</returns>
    private static string? CheckDirectors(string directors)
    {
        var wrong = ListText.Split(directors).DefaultIfEmpty("").FirstOrDefault(static a => !HostPort.TryParse(a, out _));
        return wrong is null ? null : WithFix("must name a director as \"director:host:port?tags\"", wrong);
    }

    public static string WithFix(string rule, string address) => AddressText.FindFix(address) is { Length: > 0 } fix ? $"{rule}. {fix}" : rule;
}
