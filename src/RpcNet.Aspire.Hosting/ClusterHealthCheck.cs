using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Cluster;

namespace RpcNet.Aspire.Hosting;

/// <summary>Healthy while all members are in the cluster, so that WaitFor(cluster) waits until the last one has joined.</summary>
internal sealed class ClusterHealthCheck(ClusterPlan plan, MemberClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problem = "The cluster has no members. Add some with AddMember.";
        foreach (var address in plan.Addresses)
        {
            try
            {
                var cluster = await client.CallAsync(
                    address,
                    async channel =>
                    {
                        await foreach (var update in channel.CreateClient<IMemberAdmin>().WatchAsync(new WatchRequest(), cancellationToken).ConfigureAwait(false))
                        {
                            return update;
                        }

                        throw new RpcFaultException(RpcStatusCode.Unavailable, $"{address} is stopping.");
                    },
                    cancellationToken).ConfigureAwait(false);
                return Judge(cluster);
            }
            catch (RpcFaultException e)
            {
                // Another member may know more.
                problem = e.Message;
            }
        }

        return HealthCheckResult.Unhealthy(problem);
    }

    private HealthCheckResult Judge(ClusterUpdate cluster)
    {
        var alive = cluster.Members.Where(static m => m.State == MemberState.Alive).Select(static m => m.Address).ToHashSet();
        var missing =
            from member in plan.Members
            where !member.HasAnnotationOfType<ExplicitStartupAnnotation>()
            from address in plan.GetAddresses(member)
            where !alive.Contains(address)
            select $"{member.Name} at {address}";
        return string.Join(", ", missing) is { Length: > 0 } text ? HealthCheckResult.Degraded($"Not in the cluster: {text}.") : HealthCheckResult.Healthy($"{alive.Count} members");
    }
}
