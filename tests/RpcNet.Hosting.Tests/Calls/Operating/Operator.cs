using Microsoft.Extensions.Configuration;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Operating;

/// <summary>What an operator does with a deployment.</summary>
internal static class Operator
{
    public const int ListedCalls = 20;

    /// <summary>Returns what the tool or the dashboard would show first.</summary>
    public static Task<ClusterView> LookAsync(this Deployment d) => d.RunAsync(async () =>
    {
        var updates = d.Front.Get<IAdminService>().WatchAsync(new() { Follow = true, Traffic = true, Agents = true, Calls = ListedCalls });
        var view = ClusterView.Empty;
        return await updates.Select(update => view = view.Apply(update)).FirstAsync(static v => v.Traffic is not null);
    });

    public static async Task<List<string>> ProblemsAsync(this Deployment d) => [.. new ClusterSummary(await d.LookAsync()).Problems];

    public static async Task<List<string>> AgentEventsAsync(this Deployment d)
    {
        var update = await d.RunAsync(() => d.Front.Get<IAdminService>().WatchAsync(new() { Events = true }).FirstAsync().AsTask());
        return [.. update.Events.Where(static e => e.Kind >= AdminEventKind.Agent).Select(static e => e.Text)];
    }
}

/// <summary>A section below RpcNet that several hosts share, and that can be edited while they run.</summary>
internal sealed class SharedSection(string path, params string[] settings) : IConfigurationSource
{
    private readonly List<Provider> _providers = [];
    private string[] _settings = settings;

    public void AddTo(Replica host) => host.Before += builder => builder.Configuration.Sources.Add(this);

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        _providers.Add(new Provider());
        _providers[^1].Replace(path, _settings);
        return _providers[^1];
    }

    /// <param name="settings">All of the section's settings, as "key=value".</param>
    public Task EditAsync(Deployment d, params string[] settings) => d.RunAsync(async () =>
    {
        _settings = settings;
        _providers.ForEach(provider => provider.Replace(path, settings));
        await Task.Delay(TimeSpan.FromSeconds(0.5), d.Cluster.Time);
        return 0;
    });

    private sealed class Provider : ConfigurationProvider
    {
        public void Replace(string path, string[] settings)
        {
            Data = settings.Select(static s => s.Split('=', 2))
                .ToDictionary(s => $"RpcNet:{path}:{s[0]}", static string? (s) => s[1], StringComparer.OrdinalIgnoreCase);
            OnReload();
        }
    }
}
