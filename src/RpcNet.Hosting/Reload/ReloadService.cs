using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using RpcNet.Cluster;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Input;
using RpcNet.Threading;

namespace RpcNet.Hosting.Reload;

/// <summary>
/// Applies changes of the configuration while the host runs: tags, limits, the canary, accepted agents and certificates.
/// It reports other changes, which need a restart, and refuses a configuration with a mistake as a whole.
/// </summary>
internal sealed class ReloadService(IConfiguration? section, RpcNetRegistration registration, ReloadTargets targets, ILoggerFactory loggers) :
    IAsyncDisposable
{
    private const string Tags = $"{nameof(RpcNetOptions.Cluster)}:{nameof(ClusterOptions.Tags)}:";

    private readonly ILogger _logger = SafeLogger.Create(loggers, HostingLog.Category);
    private readonly Signal _changed = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<IDisposable> _subscriptions = [];
    private Dictionary<string, string?> _inForce = [];
    private SettingsFiles? _files;
    private LinkWatcher? _links;
    private ClusterOptions? _published;
    private Task _nextChange = Task.CompletedTask;
    private Task _following = Task.CompletedTask;

    /// <summary>Notes edits from now on, because a host can take long to start.</summary>
    public void Watch()
    {
        _inForce = Read();
        _nextChange = _changed.Next;
        _files = new SettingsFiles(
            section is null ? [] : targets.Initial.Origins.Providers,
            (section as IConfigurationSection)?.Path,
            onBroken: problem => HostingLog.ReloadRefused(_logger, problem),
            onLoaded: _changed.Raise);
        var ofServers = registration.Servers.Values.Select(static s => s.Section).ToList();
        IConfiguration?[] configurations = [targets.HostConfiguration, registration.Section, .. ofServers];
        _links = new LinkWatcher(configurations.SelectMany(ReloadingSource.FindAll), registration.CreatedAt, targets.Time, OnLoadFailed);
        foreach (var source in ofServers.Append(section).OfType<IConfiguration>())
        {
            _subscriptions.Add(ChangeToken.OnChange(source.GetReloadToken, _changed.Raise));
        }
    }

    /// <summary>Begins to apply the edits.</summary>
    public void Start() => _following = Task.WhenAll(FollowAsync(), _links!.RunAsync(_stop.Token));

    public async ValueTask DisposeAsync()
    {
        _subscriptions.ForEach(static s => s.Dispose());
        _files?.Dispose();
        await _stop.CancelAsync().ConfigureAwait(false);
        await _following.ConfigureAwait(false);
        _stop.Dispose();
    }

    private static ReloadKind KindOf(string key) => key.ToUpperInvariant().Split(':') switch
    {
        ["CLUSTER", "TAGS", ..] => ReloadKind.Tag,
        ["CANARY", ..] => ReloadKind.Canary,
        ["ACCEPTEDAGENTS", ..] => ReloadKind.Agents,
        ["SERVER", "CONCURRENCYLIMITS", ..] => ReloadKind.Limit,
        ["SERVER", "MAXCONCURRENTCALLS" or "MAXMESSAGEBYTES" or "MAXMETADATABYTES"] => ReloadKind.Limit,
        ["SERVER", "LIMITS", ..] or ["SERVERS", _, "SERVER", "MAXCONCURRENTCALLS" or "LIMITS", ..] => ReloadKind.Limit,
        ["CERTIFICATES", "CLUSTER", "ALLOWANONYMOUS" or "TARGETHOST"] or ["CERTIFICATES", "DEVELOPMENTDIRECTORY"] => ReloadKind.NeedsRestart,
        ["CERTIFICATES", ..] or ["SERVERS" or "CLIENTS", _, "CERTIFICATE" or "CERTIFICATES", ..] => ReloadKind.Certificate,
        _ => ReloadKind.NeedsRestart,
    };

    private void OnLoadFailed(ReloadingSource source)
    {
        if (!_files!.HasReported(source.Provider))
        {
            // The exception's message can quote the file, which may hold secrets.
            HostingLog.ReloadRefused(_logger, $"{source.Name} has changed, but reloading it failed. Check its links and its contents.");
        }
    }

    /// <summary>All settings as text, those of servers with a section elsewhere as if it were below RpcNet:Servers.</summary>
    private Dictionary<string, string?> Read()
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        Add(section, prefix: "");
        foreach (var (name, server) in registration.Servers)
        {
            Add(server.Section, $"{nameof(RpcNetOptions.Servers)}:{name}:");
        }

        return settings;

        void Add(IConfiguration? source, string prefix)
        {
            foreach (var (key, value) in source?.AsEnumerable(makePathsRelative: true) ?? [])
            {
                if (value is not null || EmptyPermissions.IsPermission(ConfigurationPath.GetParentPath(key)))
                {
                    settings[prefix + key] = value;
                }
            }
        }
    }

    private async Task FollowAsync()
    {
        try
        {
            while (true)
            {
                await _nextChange.WaitAsync(_stop.Token).ConfigureAwait(false);
                _nextChange = _changed.Next;
                await ApplyAsync(Read()).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The host stops.
        }
    }

    private async Task ApplyAsync(Dictionary<string, string?> now)
    {
        var changed = now.Keys.Union(_inForce.Keys, StringComparer.OrdinalIgnoreCase)
            .Where(key => now.ContainsKey(key) != _inForce.ContainsKey(key) || now[key] != _inForce[key])
            .ToLookup(KindOf);
        if (changed.Count == 0)
        {
            return;
        }

        if (ReadSettings() is not { } settings)
        {
            return;
        }

        if (!Read().SequenceEqual(now))
        {
            // Another edit has come in between.
            _changed.Raise();
            return;
        }

        _inForce = now;
        if (changed[ReloadKind.Tag].Any())
        {
            await PublishAsync(settings.Options.Cluster).ConfigureAwait(false);
        }

        if (changed[ReloadKind.Canary].Any())
        {
            targets.Canary.Replace(settings.Options.Canary);
            HostingLog.CanaryReloaded(_logger, settings.Options.Canary.Percent, settings.Options.Canary.Tags ?? "");
        }

        if (changed[ReloadKind.Limit].Any())
        {
            UpdateLimits(settings, changed[ReloadKind.Limit]);
        }

        if (changed[ReloadKind.Agents].Any())
        {
            ReplacePermissions(settings, changed[ReloadKind.Agents]);
        }

        if (changed[ReloadKind.Certificate].Any())
        {
            await ReplaceCertificatesAsync(settings).ConfigureAwait(false);
        }

        if (changed[ReloadKind.NeedsRestart].Any())
        {
            HostingLog.RestartNeeded(_logger, string.Join(", ", changed[ReloadKind.NeedsRestart].Order(StringComparer.Ordinal)));
        }
    }

    /// <summary>Returns null after it has logged why the configuration can't be used.</summary>
    private RpcNetSettings? ReadSettings()
    {
        var problems = _files!.Problems;
        try
        {
            if (problems is [])
            {
                var settings = targets.Read();
                targets.Limits.Prepare(settings.Options.Server);
                return settings;
            }
        }
        catch (RpcNetStartupException e)
        {
            problems.AddRange(e.Problems);
        }
        catch (Exception e)
        {
            // The application's own code sets options too. The next edit must still be read.
            problems.Add($"The code that sets the options has failed: {e.Message}");
        }

        problems.ForEach(problem => HostingLog.ReloadRefused(_logger, problem));
        return null;
    }

    private void ReplacePermissions(RpcNetSettings settings, IEnumerable<string> keys)
    {
        if (targets.Agents is not { } agents)
        {
            return;
        }

        agents.Replace(settings.Options.AcceptedAgents.AllowedTags, settings.Options.AcceptedAgents.MaxAgents);
        HostingLog.AgentsReloaded(_logger, string.Join(", ", keys.Order(StringComparer.Ordinal)));
    }

    private void UpdateLimits(RpcNetSettings settings, IEnumerable<string> keys)
    {
        var server = settings.Options.Server;
        targets.Limits.Apply(server);
        foreach (var name in registration.Servers.Keys.Cast<string?>().Prepend(null))
        {
            targets.Server(name).UpdateLimits(server.ToLimits(), server.MaxConcurrentCalls);
            targets.Server(name).OnLimitsChanged();
        }

        HostingLog.LimitsReloaded(_logger, string.Join(", ", keys.Order(StringComparer.Ordinal)));
    }

    private async Task ReplaceCertificatesAsync(RpcNetSettings settings)
    {
        if (targets.Certificates is not RpcCertificates certificates)
        {
            // The application has its own certificates and doesn't read the section.
            return;
        }

        foreach (var problem in await certificates.ReplaceAsync(settings.Options, settings.Clients, _stop.Token).ConfigureAwait(false))
        {
            HostingLog.CertificatesNotReloaded(_logger, problem);
        }
    }

    /// <summary>Gives each changed tag of the configuration the value that a restart would give it.</summary>
    private async Task PublishAsync(ClusterOptions now)
    {
        var before = _published ?? targets.Initial.Options.Cluster;
        _published = now;
        foreach (var name in now.ConfiguredTags.Union(before.ConfiguredTags, StringComparer.OrdinalIgnoreCase))
        {
            var value = TagText.Find(now.ListTags(), name);
            if (value != TagText.Find(before.ListTags(), name))
            {
                await PublishAsync(name, value).ConfigureAwait(false);
            }
        }
    }

    private async Task PublishAsync(string tag, string? value)
    {
        if (targets.Membership is not { } membership)
        {
            return;
        }

        try
        {
            await membership.SetTagAsync(tag, value, _stop.Token).ConfigureAwait(false);
            HostingLog.TagReloaded(_logger, tag, value);
        }
        catch (ArgumentException e)
        {
            HostingLog.ReloadRefused(_logger, $"RpcNet:{Tags}{tag} = '{value}': {e.Message}");
        }
        catch (ObjectDisposedException)
        {
            // The node has left the cluster.
        }
    }

    private enum ReloadKind
    {
        Tag,
        Canary,
        Agents,
        Limit,
        Certificate,
        NeedsRestart,
    }
}
