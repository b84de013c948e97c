using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Configuration;
using RpcNet.Resolvers;

namespace RpcNet.Hosting.Health;

/// <summary>There is a worker that takes calls. The members and agents that this process's clients call count as workers.</summary>
internal sealed class WorkersHealthCheck(
    WorkerRegistry registry, RpcNetSettings settings, AgentTargets agents, DirectorServer? director = null) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<string> calledTags = [.. FindTags(TargetText.Cluster), .. registry.CalledTags];
        var members = registry.Workers.Union(calledTags.SelectMany(tags => registry.WorkersWithTags(tags)));
        var called = FindTags(TargetText.Agents).Select(TagExpression.Parse)
            .SelectMany(tags => agents.Directory.View.Agents.Where(agent => tags.Matches(agent.Resolved.Tags))).Distinct();
        bool[] workers =
            [.. members.Select(static m => m.State == RpcEndpointState.Ready), .. called.Select(static a => a.AnsweringRoute is not null)];
        var isRequired = context.Registration.FailureStatus == HealthStatus.Unhealthy || director is not null;
        var callsWorkers = calledTags.Count > 0 || FindTags(TargetText.Agents).Any();
        var expectsWorkers = isRequired || callsWorkers || registry.HasHadWorkers;
        if (workers.Length == 0 && !expectsWorkers)
        {
            return Task.FromResult(HealthCheckResult.Healthy("this process calls no workers"));
        }

        var ready = workers.Count(static isReady => isReady);
        return Task.FromResult(ready > 0
            ? HealthCheckResult.Healthy($"{ready} of {workers.Length} workers take calls")
            : new HealthCheckResult(context.Registration.FailureStatus, $"none of {workers.Length} workers takes calls"));
    }

    private IEnumerable<string> FindTags(string scheme) => settings.Clients.Values
        .Select(c => TargetRules.TryParse(c.Target!, [], out var text, out _) && text.Scheme == scheme ? text.Tags : null).OfType<string>();
}
