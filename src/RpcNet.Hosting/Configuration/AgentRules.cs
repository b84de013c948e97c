using RpcNet.Cluster.Agents;
using RpcNet.Input;
using RpcNet.Transports;
using RpcNet.Validation;

namespace RpcNet.Hosting.Configuration;

/// <summary>Validates the settings of agents.</summary>
internal static class AgentRules
{
    public static IEnumerable<string> Check(RpcNetOptions o, RpcNetRegistration registration, string section)
    {
        var ofAgent = registration.IsAgent ? CheckAgent(o.Agent, registration, $"{section}:Agent") : [];
        var ofHub = registration.AcceptsAgents ? CheckHub(o, section) : [];
        return ofAgent.Concat(ofHub).OfType<string>().Concat(OptionRules.Check(o.AcceptedAgents, $"{section}:AcceptedAgents"));
    }

    private static string? CheckAddress(string text) =>
        WebSocketEndPoint.Matches(text) ? WebSocketEndPoint.Read(text).Problem : AddressText.Read(text).Problem;

    private static IEnumerable<string?> CheckAgent(RpcNetAgentOptions o, RpcNetRegistration registration, string key)
    {
        var members = o.Members.SelectMany(ListText.Split).ToList();
        return
        [
            registration.HasCluster ? "AddAgent: an agent isn't a member of the cluster. Remove AddAgent or AddCluster." : null,
            members is [] ? $"{key}:Members is missing: set it in the configuration, or as AddAgent(\"hub.example:16000\")." : null,
            .. members.Select(m => CheckAddress(m) is { } problem ? OptionRules.Explain($"{key}:Members", m, problem) : null),
            o.Name is null or "" || AgentRecord.IsName(o.Name) ? null : OptionRules.Explain($"{key}:Name", o.Name, AgentRecord.NameRule),
            AgentRecord.CheckTags(o.Tags) is { } wrong ? $"{key}:Tags: {wrong}." : null,
        ];
    }

    private static IEnumerable<string?> CheckHub(RpcNetOptions o, string section) =>
    [
        .. o.AcceptedAgents.AllowedTags.Where(static rule => !IsRule(rule.Key, rule.Value)).Select(rule => OptionRules.Explain(
            $"{section}:AcceptedAgents:AllowedTags:{rule.Key}",
            rule.Value,
            "the key must be a name such as \"office-1\" or \"office-*\", and the value a list such as \"gpu, zone=office\"")),
        o.Certificates.Cluster.AllowAnonymous
            ? $"AcceptAgents tells agents from members by their certificates. Turn off {section}:Certificates:Cluster:AllowAnonymous."
            : null,
    ];

    private static bool IsRule(string pattern, string tags) =>
        (pattern == "*" || AgentRecord.IsName(pattern.EndsWith('*') ? pattern[..^1] : pattern))
        && AgentPermissions.Split(tags).All(static tag => AgentRecord.CheckTags([new(tag[0], "")]) is null);
}
