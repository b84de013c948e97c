using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RpcNet.Aspire.Hosting;

/// <summary>
/// Asks the processes of a member for their health. One without RpcNet's health service is healthy if it answers. Aspire has one health for all
/// replicas, so it's degraded if only some are healthy.
/// </summary>
internal sealed class MemberHealthCheck(IResource member, ClusterPlan plan, MemberClient client) : IHealthCheck
{
    private const string HealthMethod = "rpcnet.Health/Check";

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var addresses = plan.GetAddresses(member);
        var problems = (await Task.WhenAll(addresses.Select(a => FindProblemAsync(a, cancellationToken))).ConfigureAwait(false)).OfType<string>().ToList();
        var text = string.Join(' ', problems);
        return problems.Count == 0 ? HealthCheckResult.Healthy()
            : problems.Count < addresses.Count ? HealthCheckResult.Degraded(text)
            : HealthCheckResult.Unhealthy(text);
    }

    private async Task<string?> FindProblemAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            var status = await client.CallAsync(
                address, channel => channel.CallAsync<string, string>(HealthMethod, "", cancellationToken: cancellationToken), cancellationToken).ConfigureAwait(false);
            return status == "SERVING" ? null : $"{address} says that it isn't healthy.";
        }
        catch (RpcFaultException e)
        {
            return e.Status == RpcStatusCode.Unimplemented ? null : e.Message;
        }
    }
}
