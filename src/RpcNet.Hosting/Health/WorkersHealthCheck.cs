using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting.Configuration;
using RpcNet.Resolvers;

namespace RpcNet.Hosting.Health;

/// <summary>There is a worker that takes calls. The members that this process's clients call count as workers.</summary>
internal sealed class WorkersHealthCheck(WorkerRegistry registry, RpcNetSettings settings) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var workers = registry.Workers.Union(settings.Clients.Values.SelectMany(FindMembers)).ToArray();
        var ready = workers.Count(static w => w.State == RpcEndpointState.Ready);
        return Task.FromResult(ready > 0
            ? HealthCheckResult.Healthy($"{ready} of {workers.Length} workers take calls")
            : new HealthCheckResult(context.Registration.FailureStatus, $"none of {workers.Length} workers takes calls"));
    }

    private IEnumerable<Worker> FindMembers(RpcClientOptions client) =>
        TargetRules.TryParse(client.Target!, [], out var text, out _) && text.Scheme == TargetText.Cluster ? registry.WorkersWithTags(text.Tags) : [];
}
