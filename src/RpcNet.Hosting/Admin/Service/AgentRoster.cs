using RpcNet.Cluster.Agents;

namespace RpcNet.Hosting.Admin;

/// <summary>What has happened to an agent.</summary>
internal enum AgentChange
{
    Connected,
    Renewed,
    Stopped,
    Lost,
}

/// <summary>
/// Remembers agents by name, and decides which are missing: those that have gone without a word, and those that leave a
/// key of AllowedTags without an agent.
/// </summary>
/// <remarks>It has no task, lock, clock or logger. Any thread may read its lists.</remarks>
internal sealed class AgentRoster(string hub, AgentPermissions permissions)
{
    /// <summary>The most agents that are remembered while they're away. The ones that were seen last stay.</summary>
    public const int MaxAway = 4096;

    /// <summary>How long the agent of a new key has to connect. Its pause and one failed attempt take up to 8 s.</summary>
    private static readonly TimeSpan s_firstConnection = TimeSpan.FromSeconds(15);

    /// <summary>How long a stopped agent stays in the list if nobody expects it.</summary>
    private static readonly TimeSpan s_retention = TimeSpan.FromDays(1);

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _refusals = new(StringComparer.Ordinal);
    private Dictionary<string, DateTimeOffset> _keysKnownSince = [];
    private AgentPermissions _permissions = permissions;

    public AwayList Away { get; private set; } = new(Version: 1, []);

    /// <summary>The agents that are connected or moving, one process for each name.</summary>
    public List<KnownAgent> Present { get; private set; } = [];

    /// <summary>When <see cref="Update"/> has something to do without news; null for never.</summary>
    public DateTimeOffset? NextUpdate { get; private set; }

    /// <summary>Without the quorum, this hub is the one that is cut off, and it judges only its own agents.</summary>
    public bool HasQuorum { get; set; } = true;

    /// <summary>Returns false if that's no news, because the agent keeps trying.</summary>
    public bool AddRefusal(string name, string reason, AgentPermissions permissions)
    {
        SetPermissions(permissions);
        return _refusals.Count < MaxAway && _refusals.TryAdd(name, reason);
    }

    /// <summary>Takes over what another hub knows better, after a start or a partition.</summary>
    public void Adopt(IEnumerable<KnownAgent> agents)
    {
        foreach (var agent in agents.Where(static a => a.LastSeen is not null))
        {
            var own = _entries.GetValueOrDefault(agent.Name);
            if (own is null or { IsAway: false, IsConnected: false, IsOwn: false } || (own.IsAway && own.Agent.LastSeen < agent.LastSeen))
            {
                _entries[agent.Name] = new Entry(agent with { IsMissing = false, Refusal = null }) { IsAway = true };
            }
        }
    }

    public void Forget(string name)
    {
        if (_entries.GetValueOrDefault(name) is { IsAway: true })
        {
            _entries.Remove(name);
        }
    }

    /// <param name="connected">The processes that answer now.</param>
    /// <param name="stopped">The ids of the processes that have said goodbye since the last update.</param>
    /// <param name="permissions">The current settings.</param>
    /// <param name="now">The time.</param>
    public List<(AgentChange Change, KnownAgent Agent)> Update(
        IEnumerable<AgentInfo> connected, IReadOnlySet<string> stopped, AgentPermissions permissions, DateTimeOffset now)
    {
        NextUpdate = null;
        SetPermissions(permissions);
        _keysKnownSince = permissions.Keys.Where(static key => key != AgentPermissions.Everyone)
            .ToDictionary(static key => key, key => _keysKnownSince.GetValueOrDefault(key, now));
        List<(AgentChange, KnownAgent)> changes = [];
        var processes = connected.ToLookup(static a => a.Name, StringComparer.Ordinal);
        foreach (var name in processes.Select(static p => p.Key).Union(_entries.Keys).ToList())
        {
            var change = processes.Contains(name) ? See([.. processes[name]]) : Miss(_entries[name], stopped, now);
            if (change is not null)
            {
                changes.Add((change.Value, _entries[name].Agent));
            }
        }

        Present = [.. _entries.Values.Where(static e => !e.IsAway).Select(static e => e.Agent)];
        var away = ListAway(now);
        if (!away.SequenceEqual(Away.Agents))
        {
            Away = new AwayList(Away.Version + 1, away);
        }

        return changes;
    }

    private void SetPermissions(AgentPermissions permissions)
    {
        if (permissions != _permissions)
        {
            _permissions = permissions;
            _refusals.Clear();
        }
    }

    private AgentChange? See(List<AgentInfo> processes)
    {
        var first = processes.MinBy(static p => p.CertificateExpires)!;
        var before = _entries.GetValueOrDefault(first.Name);
        var agent = new KnownAgent
        {
            Name = first.Name,
            Member = first.Member,
            Address = first.Address,
            Tags = first.Tags,
            CertificateExpires = first.CertificateExpires,

            // An agent that has lost its key stays connected for a moment. One that is still allowed no longer needs the key.
            HadKey = HasKey(first.Name)
                || (before is { Agent.HadKey: true } && _permissions.RefuseTags(first.Name, first.Tags) is not null),
        };
        var entry = new Entry(agent)
        {
            Processes = processes.ConvertAll(static p => p.Id),
            IsConnected = true,
            IsOwn = first.Member == hub,
        };
        _entries[agent.Name] = entry;
        if (before is not { IsAway: false } || !entry.Processes.Exists(before.Processes.Contains))
        {
            _refusals.Remove(agent.Name);
            return AgentChange.Connected;
        }

        if (agent.CertificateExpires > before.Agent.CertificateExpires)
        {
            _refusals.Remove(agent.Name);
            return AgentChange.Renewed;
        }

        return null;
    }

    private AgentChange? Miss(Entry entry, IReadOnlySet<string> stopped, DateTimeOffset now)
    {
        entry.IsConnected = false;
        if (entry.Agent.HadKey && !HasKey(entry.Agent.Name))
        {
            _entries.Remove(entry.Agent.Name);
            return null;
        }

        if (entry.IsAway)
        {
            return null;
        }

        var hasStopped = entry.Processes.TrueForAll(stopped.Contains);
        if (!hasStopped && !HasQuorum && !entry.IsOwn)
        {
            entry.Agent = entry.Agent with { LastSeen = null };
            return null;
        }

        var lastSeen = entry.Agent.LastSeen ?? now;
        entry.Agent = entry.Agent with { LastSeen = lastSeen, HasStopped = hasStopped };
        if (!hasStopped && now < lastSeen + AgentEndPoint.ReturnTime)
        {
            UpdateAt(lastSeen + AgentEndPoint.ReturnTime);
            return null;
        }

        entry.IsAway = true;
        return hasStopped ? AgentChange.Stopped : AgentChange.Lost;
    }

    private List<KnownAgent> ListAway(DateTimeOffset now)
    {
        // Each key expects an agent. If none is present, that's the one that was seen last.
        var vacant = _keysKnownSince.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
        List<KnownAgent> away = [];
        foreach (var entry in _entries.Values.OrderBy(static e => e.IsAway).ThenByDescending(static e => e.Agent.LastSeen))
        {
            var agent = entry.Agent;
            var keys = FindOwnKeys(agent.Name).ToList();
            var isMissing = !agent.HasStopped || vacant.Overlaps(keys);
            vacant.ExceptWith(keys);
            if (!entry.IsAway)
            {
                continue;
            }

            var end = isMissing ? null : agent.LastSeen + s_retention;
            if (now >= end || away.Count == MaxAway)
            {
                _entries.Remove(agent.Name);
                continue;
            }

            UpdateAt(end);
            away.Add(agent with { IsMissing = isMissing, Refusal = _refusals.GetValueOrDefault(agent.Name) });
        }

        var refusalsByKey = _refusals.SelectMany(r => FindOwnKeys(r.Key), static (r, key) => (key, r.Value))
            .ToLookup(static r => r.key, static r => r.Value);
        foreach (var key in vacant)
        {
            var due = _keysKnownSince[key] + s_firstConnection;
            if (now < due)
            {
                UpdateAt(due);
                continue;
            }

            away.Add(new KnownAgent { Name = key, IsMissing = true, Refusal = refusalsByKey[key].FirstOrDefault() });
        }

        return away;
    }

    private bool HasKey(string name) => FindOwnKeys(name).Any();

    private IEnumerable<string> FindOwnKeys(string name) => _permissions.FindKeys(name).Where(static k => k != AgentPermissions.Everyone);

    private void UpdateAt(DateTimeOffset? time)
    {
        if (NextUpdate is null || time < NextUpdate)
        {
            NextUpdate = time;
        }
    }

    private sealed class Entry(KnownAgent agent)
    {
        public KnownAgent Agent { get; set; } = agent;

        /// <summary>The ids of its processes when it was last seen.</summary>
        public List<string> Processes { get; init; } = [];

        /// <summary>False while it's connected, or may only be moving to another member.</summary>
        public bool IsAway { get; set; }

        public bool IsConnected { get; set; }

        /// <summary>Whether it was last connected to this hub.</summary>
        public bool IsOwn { get; init; }
    }
}
