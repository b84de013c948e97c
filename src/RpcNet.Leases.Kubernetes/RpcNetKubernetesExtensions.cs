using System.Diagnostics.CodeAnalysis;
using k8s;
using k8s.Exceptions;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Leases.Kubernetes;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Keeps the leases of singletons in Kubernetes.</summary>
public static class RpcNetKubernetesExtensions
{
    /// <summary>Keeps the leases of this host's singletons in Lease objects. The pod needs the verbs get, create and update for them.</summary>
    /// <remarks>
    /// It uses the container's <see cref="IKubernetes"/> if there's one, otherwise the pod's service account, and outside a pod the kubeconfig file.
    /// A registered client that builds its own requests must replace unresponsive connections itself.
    /// A test host keeps its leases in memory instead. See docs/run-a-cluster/singletons.md.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="namespaceName">The namespace of the objects. Null takes that of the pod or of the kubeconfig's context, or else "default".</param>
    /// <returns>The builder.</returns>
    [RequiresUnreferencedCode("KubernetesClient reads JSON and YAML by reflection.")]
    [RequiresDynamicCode("KubernetesClient creates JSON converters at run time.")]
    public static IRpcNetBuilder AddKubernetesLeases(this IRpcNetBuilder builder, string? namespaceName = null)
    {
        ArgumentNullException.ThrowIfNull(builder);

        // A host that a test or a tool runs has a store in memory under this key.
        builder.Services.Replace(ServiceDescriptor.Singleton<ILeaseStore>(services =>
            services.GetKeyedService<ILeaseStore>(typeof(IRpcNetBuilder)) ?? Create(services, namespaceName)));
        return builder;
    }

    private static KubernetesLeaseStore Create(IServiceProvider services, string? namespaceName)
    {
        var given = services.GetService<IKubernetes>();
        if (given is not null && services.GetService<ILoggerFactory>() is not null)
        {
            var createLogger = services.GetRequiredKeyedService<Func<string, ILogger>>(typeof(IRpcNetBuilder));
            Http11Client.WarnIfUnsupported(createLogger("RpcNet.Leases.Kubernetes"));
        }

        try
        {
            var configuration = given is not null && !string.IsNullOrEmpty(namespaceName) ? null : ApiConnection.LoadConfiguration();
            var space = new[] { namespaceName, configuration?.Namespace?.Trim(), "default" }.First(static n => !string.IsNullOrEmpty(n))!;
            var connection = given is not null ? new ApiConnection(given)
                : configuration is not null ? new ApiConnection(configuration)
                : throw new KubeConfigException("There's no service account token and no kubeconfig file. "
                    + "In a pod, set automountServiceAccountToken: true. Elsewhere, set KUBECONFIG.");
            return new KubernetesLeaseStore(connection, space);
        }
        catch (Exception e)
        {
            throw new RpcNetStartupException($"AddKubernetesLeases can't read the configuration of Kubernetes: {e.Message}", e);
        }
    }
}
