using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Health;

/// <summary>The port is open, and the server takes calls from other processes.</summary>
internal sealed class ListenerHealthCheck(IRpcNetEndpoint endpoint, LocalHost host, bool hasCarriers = false) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            endpoint.LocalEndPoint is null && !hasCarriers ? new HealthCheckResult(context.Registration.FailureStatus, "not listening")
            : host.IsStopping ? new HealthCheckResult(context.Registration.FailureStatus, "the application is stopping")
            : !host.Ready.IsCompleted ? new HealthCheckResult(context.Registration.FailureStatus, "the application is starting")
            : HealthCheckResult.Healthy(endpoint.LocalEndPoint is { } local ? $"listening on {local}" : "serving without a port"));
}
