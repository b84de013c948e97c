namespace RpcNet.Cluster.Agents;

/// <summary>Limits a hub's agents, so that one certificate can neither fill it nor keep all callers busy.</summary>
/// <remarks>The caller synchronizes, except for greetings.</remarks>
internal sealed class AgentLimits(int maxAgents)
{
    public const int MaxPerName = 8;
    public const int Burst = 10;

    private const int MaxGreetings = 64;

    /// <summary>After a burst, a name can connect once in this time.</summary>
    private static readonly TimeSpan s_spacing = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, (int Open, TimeSpan PaidUntil)> _names = new(StringComparer.Ordinal);
    private readonly List<string> _greetings = [];
    private int _open;

    public int MaxAgents { get; set; } = maxAgents;

    /// <summary>Counts a connection that hasn't been admitted yet. Returns why there can't be another, or null.</summary>
    public string? TryGreet(string certificate)
    {
        lock (_greetings)
        {
            var isFull = _greetings.Count(other => other == certificate) >= MaxGreetings;
            _greetings.AddRange(isFull ? [] : [certificate]);
            return isFull ? $"{MaxGreetings} connections with its certificate wait to be admitted" : null;
        }
    }

    public void EndGreeting(string certificate)
    {
        lock (_greetings)
        {
            _greetings.Remove(certificate);
        }
    }

    /// <summary>Counts a connection. Returns why there can't be another, or null.</summary>
    public string? TryEnter(string name, TimeSpan now)
    {
        var known = _names.GetValueOrDefault(name);
        var paidUntil = (known.PaidUntil > now ? known.PaidUntil : now) + s_spacing;

        // A full hub must still let its agents renew their connections.
        var isFull = _open >= MaxAgents && known.Open != 1;
        var refusal = isFull ? $"this member has reached its limit of agents (RpcNet:AcceptedAgents:MaxAgents = {MaxAgents})"
            : known.Open >= MaxPerName ? $"{MaxPerName} connections have the name '{name}' already. Give each agent its own certificate"
            : paidUntil - now > Burst * s_spacing ? $"'{name}' connects too often (limit: {Burst} times, then once a second)"
            : null;
        if (refusal is null)
        {
            ForgetIdle(now);
            _names[name] = (known.Open + 1, paidUntil);
            _open++;
        }

        return refusal;
    }

    public void Leave(string name)
    {
        _names[name] = _names[name] with { Open = _names[name].Open - 1 };
        _open--;
    }

    private void ForgetIdle(TimeSpan now)
    {
        if (_names.Count == _names.Capacity)
        {
            _names.Where(n => n.Value.Open == 0 && n.Value.PaidUntil <= now).ToList().ForEach(n => _names.Remove(n.Key));
        }
    }
}
