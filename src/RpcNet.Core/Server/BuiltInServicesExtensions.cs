using RpcNet.Descriptions.Internal;
using RpcNet.Server.Internal;

namespace RpcNet.Server;

/// <summary>Adds RpcNet's own services to a server.</summary>
public static class BuiltInServicesExtensions
{
    /// <summary>
    /// Adds the services that the rpcnet tool and probes call: rpcnet.Health and rpcnet.Describe.
    /// </summary>
    /// <param name="services">The server's services.</param>
    /// <param name="isHealthy">Whether a service is healthy, or the whole server for ""; null means always healthy.</param>
    /// <exception cref="InvalidOperationException">The services were already added.</exception>
    public static RpcServiceMap AddBuiltInServices(this RpcServiceMap services, Func<string, CancellationToken, ValueTask<bool>>? isHealthy = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        return services
            .MapUnary<string, string>(BuiltInServices.HealthCheck, async (service, _, token) =>
            {
                if (service.Length > 0 && !services.Methods.Any(m => m.Descriptor.ServiceName == service))
                {
                    throw new RpcFaultException(RpcStatusCode.NotFound, $"The server doesn't have the service {service}.");
                }

                return isHealthy is null || await isHealthy(service, token).ConfigureAwait(false) ? "SERVING" : "NOT_SERVING";
            })
            .AddDescriptions();
    }

    /// <summary>Adds the methods that describe the others, if the server doesn't have them.</summary>
    internal static RpcServiceMap AddDescriptions(this RpcServiceMap services)
    {
        if (services.TryGet(BuiltInServices.DescribeMethods, out _))
        {
            return services;
        }

        return services
            .MapUnary<string, List<string>>(BuiltInServices.DescribeMethods, (prefix, _, _) => new(Find(services, prefix)
                .Select(static m => m.Descriptor)
                .Select(static m => $"{m.FullName} {m.Kind}{(m.Idempotent ? " idempotent" : "")}")
                .ToList()))
            .MapUnary<string, string>(BuiltInServices.DescribeMessages, (prefix, _, _) =>
            {
                var builder = new DescriptionBuilder();
                foreach (var method in Find(services, prefix))
                {
                    method.Describe(builder);
                }

                return new(builder.ToJson());
            });
    }

    /// <summary>Adds <see cref="BuiltInServices.FailingChecks"/>.</summary>
    internal static void AddFailingChecks(this RpcServiceMap services, Func<IEnumerable<string>> listFailing) =>
        services.MapUnary<string, List<string>>(BuiltInServices.FailingChecks, (_, _, _) => new([.. listFailing()]));

    private static IEnumerable<ServerMethod> Find(RpcServiceMap services, string prefix) => services.Methods
        .Where(m => m.Descriptor.FullName.StartsWith(prefix, StringComparison.Ordinal))
        .Where(m => m.Descriptor.ServiceName != SlotTickets.Service || services.Methods.Any(static o => o.Load.Slots is not null))
        .OrderBy(static m => m.Descriptor.FullName, StringComparer.Ordinal);
}
