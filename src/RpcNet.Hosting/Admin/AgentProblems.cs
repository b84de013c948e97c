namespace RpcNet.Hosting.Admin;

/// <summary>Words what needs action about agents.</summary>
internal static class AgentProblems
{
    /// <summary>More agents than this share one sentence.</summary>
    private const int MaxSentences = 3;

    public static IEnumerable<string> Describe(ClusterView view)
    {
        var now = view.Last.Time;
        var missing = view.AwayAgents.Where(static a => a.IsMissing).OrderByDescending(static a => a.LastSeen).ToList();
        var overdue = view.Agents.Values.Where(a => a.RenewBy <= now).OrderBy(static a => a.CertificateExpires)
            .DistinctBy(static a => a.Name).ToList();
        List<string> problems = [];
        if (missing.Count > MaxSentences)
        {
            problems.Add($"The agents {Wording.List(missing.Select(static a => a.Name))} are missing");
        }
        else
        {
            problems.AddRange(missing.Select(a => $"The agent {a.Name} is missing. {Explain(a, now)}"));
        }

        if (overdue.Count > MaxSentences)
        {
            problems.Add($"The certificates of the agents {Wording.List(overdue.Select(static a => a.Name))} expire soon");
        }
        else
        {
            problems.AddRange(
                overdue.Select(a => $"The certificate of the agent {a.Name} {Wording.Expiry(a.CertificateExpires!.Value - now)}"));
        }

        return problems;
    }

    private static string Explain(KnownAgent agent, DateTimeOffset now)
    {
        if (agent.Refusal is not null)
        {
            return $"It was refused: {agent.Refusal}";
        }

        if (agent.LastSeen is not { } seen)
        {
            return "AllowedTags lists it, but no running member has seen it";
        }

        var text = $"It {(agent.HasStopped ? "stopped" : "was last seen")} {Wording.For(now - seen)} ago";
        return agent.CertificateExpires <= now ? $"{text}, and its certificate has expired" : text;
    }
}
