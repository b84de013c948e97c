using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>Members with default settings in virtual time, named a, b, c, … The first is the only seed.</summary>
internal sealed class Members : IAsyncDisposable
{
    private readonly long _started;

    public Members(int seed = 1)
    {
        Cluster = new RpcTestCluster(new RpcTestClusterOptions { Seed = seed, Links = new LinkConditions { Latency = TimeSpan.FromMilliseconds(2) } });
        _started = Cluster.Time.GetTimestamp();
    }

    /// <summary>For a connection that a test opens itself.</summary>
    public static TlsClientOptions Tls => new() { SelectIdentity = static () => TestCertificates.Shared.Client, ValidateServer = static _ => null };

    public RpcTestCluster Cluster { get; }

    public ConcurrentQueue<(double At, string Member, LogLevel Level, int Id, string Text)> Log { get; } = new();

    public double Now => Cluster.Time.GetElapsedTime(_started).TotalSeconds;

    public IEnumerable<string> Running => Cluster.Nodes.Where(static n => n.IsRunning).Select(static n => n.Name);

    public string Story => string.Join('\n', Log.Select(static l => $"{l.At,8:0.000} {l.Member}: {l.Text}"));

    public void Tell(string text) => Log.Enqueue((Now, "TEST", LogLevel.None, 0, text));

    public void RecordLog(HostApplicationBuilder builder, string name) => builder.Logging.AddProvider(new Logger(this, name));

    public async Task<string> AddAsync(Action<HostApplicationBuilder, IRpcNetBuilder> configure, RpcTestNodeOptions? options = null)
    {
        var name = ((char)('a' + Cluster.Nodes.Count)).ToString();
        Cluster.Add(name, builder =>
        {
            RecordLog(builder, name);
            builder.Services.AddHealthChecks().AddRpcNet();
            configure(builder, builder.Services.AddRpcNet().AddCluster(cluster => cluster.NodeId = name));
        }, options);
        await Cluster.StartAsync(name);
        return name;
    }

    public async Task AddAsync(int count, Action<HostApplicationBuilder, IRpcNetBuilder> configure)
    {
        for (var i = 0; i < count; i++)
        {
            await AddAsync(configure);
        }
    }

    public T Get<T>(string member)
        where T : notnull => Cluster[member].Services.GetRequiredService<T>();

    public Task AdvanceAsync(double seconds) => Cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    public async Task AdvanceUntilAsync(Func<bool> condition, double seconds)
    {
        try
        {
            await Cluster.AdvanceUntilAsync(condition, TimeSpan.FromSeconds(seconds));
        }
        catch (TimeoutException e)
        {
            Assert.Fail($"{e.Message} It's {Now:0.000}.\n{Story}");
        }
    }

    public async Task<T> RunAsync<T>(Func<ValueTask<T>> code)
    {
        var task = Cluster.RunAsync(() => code().AsTask());
        await Cluster.AdvanceUntilAsync(task, TimeSpan.FromMinutes(1));
        return await task;
    }

    public Task RunAsync(Func<ValueTask> code) => Cluster.AdvanceUntilAsync(Cluster.RunAsync(() => code().AsTask()), TimeSpan.FromMinutes(1));

    public Task DrainAsync(string member, bool isDraining = true) => RunAsync(() => Get<IClusterMembership>(member).SetTagAsync("draining", isDraining ? "true" : null));

    public Task CutOffAsync(params string[] side) => Cluster.PartitionAsync(side, Cluster.Nodes.Select(static n => n.Name).Except(side));

    public async Task<HealthReportEntry> HealthAsync(string member) =>
        (await RunAsync(() => new ValueTask<HealthReport>(Get<HealthCheckService>(member).CheckHealthAsync()))).Entries["rpcnet-singletons"];

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private sealed class Logger(Members members, string name) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => categoryName.StartsWith("Ziggy", StringComparison.Ordinal) ? new Logger(members, "fusion") : this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= (name == "fusion" ? LogLevel.Warning : LogLevel.Information);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel) && (eventId.Id >= 3000 || logLevel >= LogLevel.Warning))
            {
                members.Log.Enqueue((members.Now, name, logLevel, eventId.Id, $"{formatter(state, exception)} {exception}"));
            }
        }

        public void Dispose()
        {
        }
    }
}
