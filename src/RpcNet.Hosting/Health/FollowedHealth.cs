using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;
using RpcNet.Server;

namespace RpcNet.Hosting.Health;

/// <summary>Follows the application's health checks, and tells clients and members when one fails. Thread-safe.</summary>
internal sealed class FollowedHealth(IServiceProvider services, ILoggerFactory loggers)
{
    private readonly ILogger _logger = SafeLogger.Create(loggers, HostingLog.Category);
    private readonly Lock _gate = new();
    private readonly List<RpcServer> _servers = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private ClusterNode? _node;
    private volatile ImmutableSortedSet<string> _failing = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>The names of the checks that count as failing.</summary>
    public IEnumerable<string> Failing => _failing;

    /// <summary>Adds a server that follows the checks, before the host starts.</summary>
    public void Add(RpcServer server) => _servers.Add(server);

    public void Start() => _running = RunAsync(_stop.Token);

    /// <summary>Doesn't wait for a check that is still running. It may be called more than once.</summary>
    public async Task StopAsync()
    {
        // What a check's cancellation callback throws must not prevent the drain.
        await _stop.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        try
        {
            if (_servers.Count == 0 || services.GetService<HealthCheckService>() is not { } service)
            {
                return;
            }

            _node = services.GetService<ClusterNode>();
            var options = services.GetRequiredService<IOptions<HealthCheckPublisherOptions>>().Value;
            List<Task> runs = [];
            foreach (var check in services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations)
            {
                if (!RpcNetHealthChecksBuilderExtensions.IsOwn(check))
                {
                    var runner = new CheckRunner(check, service, options, services.GetClock(), _logger);
                    runs.Add(runner.RunAsync(isFailing => PublishAsync(check.Name, isFailing), stoppingToken));
                }
            }

            await Task.WhenAll(runs).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The host stops, or its node has failed.
        }
        catch (Exception e)
        {
            HealthLog.ChecksNotFollowed(_logger, e);
        }
    }

    private async Task PublishAsync(string check, bool isFailing)
    {
        Task tagging;
        lock (_gate)
        {
            if (isFailing == _failing.Contains(check))
            {
                return;
            }

            _failing = isFailing ? _failing.Add(check) : _failing.Remove(check);
            _servers.ForEach(server => server.SetUnhealthy(!_failing.IsEmpty));
            tagging = _node?.SetFailingChecksAsync([.. _failing]).AsTask() ?? Task.CompletedTask;
        }

        await tagging.ConfigureAwait(false);
        if (!isFailing)
        {
            HealthLog.CheckRecovered(_logger, check);
            return;
        }

        HealthLog.CheckFails(_logger, check);
        if (_node is not null && !_node.Local.Tags.ContainsKey(StateTags.Unhealthy))
        {
            HealthLog.TagsFull(_logger);
        }
    }
}
