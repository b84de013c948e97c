using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Hosting.Singletons;

namespace RpcNet.Hosting.Health;

/// <summary>The jobs and their store work. It's degraded at worst, because the member can still serve calls.</summary>
internal sealed class SingletonsHealthCheck(HostedSingletons singletons) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var states = singletons.All.Select(static s => (s.Problem, Text: $"{s.Name}: {s.Problem ?? (s.FencingNumber is null ? s.Obstacle ?? "waits" : "runs here")}")).ToList();
        var text = RpcText.ToPrintable(string.Join("; ", states.Select(static s => s.Text)));
        return Task.FromResult(states.Exists(static s => s.Problem is not null) ? HealthCheckResult.Degraded(text) : HealthCheckResult.Healthy(text));
    }
}
