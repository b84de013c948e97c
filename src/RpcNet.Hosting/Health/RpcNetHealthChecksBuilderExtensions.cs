using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet.Hosting;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Health;
using RpcNet.Hosting.Singletons;
using RpcNet.Lifetime;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>RpcNet's health checks.</summary>
public static class RpcNetHealthChecksBuilderExtensions
{
    /// <summary>The tag of all of RpcNet's health checks.</summary>
    public const string Tag = "rpcnet";

    /// <summary>
    /// Adds what is worth checking in this process: "rpcnet-listener" (the server takes calls), for each further server
    /// "rpcnet-listener-&lt;name&gt;", and in a member "rpcnet-cluster" (a seed
    /// has answered; degraded without a quorum) and "rpcnet-workers" (a worker takes calls, or none is needed). With
    /// singletons, "rpcnet-singletons" is degraded while a job or the store of its lease fails. An agent has "rpcnet-agent"
    /// (it's connected to a member) instead of "rpcnet-listener".
    /// </summary>
    /// <remarks>All carry the tag "rpcnet"; for a readiness probe select by it.</remarks>
    /// <param name="builder">The builder that AddHealthChecks returned.</param>
    /// <param name="requireWorkers">Whether no worker is unhealthy rather than degraded, as in a process that only routes.</param>
    /// <returns>The builder.</returns>
    public static IHealthChecksBuilder AddRpcNet(this IHealthChecksBuilder builder, bool requireWorkers = false)
    {
        ArgumentNullException.ThrowIfNull(builder);

        // The checks are chosen when the host is built, so that AddRpcNet and AddCluster may come later.
        builder.Services.AddOptions<HealthCheckServiceOptions>().Configure<IServiceProvider>((options, services) =>
        {
            if (services.GetService<RpcNetRegistration>() is { } registration)
            {
                AddChecks(options.Registrations, registration, requireWorkers);
                if (services.GetServices<SingletonRegistration>().Any())
                {
                    options.Registrations.Add(new HealthCheckRegistration("rpcnet-singletons", ActivatorUtilities.GetServiceOrCreateInstance<SingletonsHealthCheck>, null, [Tag]));
                }
            }
        });
        return builder;
    }

    /// <summary>The tag alone doesn't tell, because applications give it to their own checks for the readiness probe.</summary>
    internal static bool IsOwn(HealthCheckRegistration check) =>
        check.Tags.Contains(Tag) && check.Name.StartsWith($"{Tag}-", StringComparison.Ordinal);

    private static void AddChecks(ICollection<HealthCheckRegistration> checks, RpcNetRegistration registration, bool requireWorkers)
    {
        if (registration.IsAgent)
        {
            Add("rpcnet-agent", static p => p.GetRequiredService<HostedAgent>());
        }
        else if (registration.HasServer)
        {
            Add("rpcnet-listener", p => ActivatorUtilities.CreateInstance<ListenerHealthCheck>(p, registration.HasCarriers));
        }

        foreach (var name in registration.Servers.Keys.Order(StringComparer.Ordinal))
        {
            Add($"rpcnet-listener-{name}", p => new ListenerHealthCheck(p.GetRequiredKeyedService<IRpcNetEndpoint>(name), p.GetRequiredService<LocalHost>()));
        }

        if (registration.HasCluster)
        {
            Add("rpcnet-cluster", ActivatorUtilities.GetServiceOrCreateInstance<ClusterHealthCheck>);
            Add("rpcnet-workers", ActivatorUtilities.GetServiceOrCreateInstance<WorkersHealthCheck>, requireWorkers ? null : HealthStatus.Degraded);
        }

        void Add(string name, Func<IServiceProvider, IHealthCheck> create, HealthStatus? failure = null) =>
            checks.Add(new HealthCheckRegistration(name, create, failure, [Tag]));
    }
}
