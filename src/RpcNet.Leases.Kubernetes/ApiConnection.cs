using k8s;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Chooses the client for the next request, from the way that earlier requests failed.</summary>
internal sealed class ApiConnection : IDisposable
{
    private readonly IKubernetes? _shared;
    private k8s.Kubernetes? _own;

    public ApiConnection(IKubernetes shared)
    {
        _shared = shared;
        Client = shared;
    }

    public ApiConnection(KubernetesClientConfiguration configuration) => Client = Connect(configuration);

    public IKubernetes Client { get; private set; }

    /// <returns>Null if there's no configuration, where the library would choose localhost:8080.</returns>
    public static KubernetesClientConfiguration? LoadConfiguration() =>
        KubernetesClientConfiguration.IsInCluster() ? KubernetesClientConfiguration.InClusterConfig()
        : Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 }
            ? KubernetesClientConfiguration.BuildDefaultConfig()
        : File.Exists(KubernetesClientConfiguration.KubeConfigDefaultLocation)
            ? KubernetesClientConfiguration.BuildConfigFromConfigFile()
        : null;

    public void OnSilence()
    {
        // The application's connections can't be closed, only avoided. A subclass may send requests in its own way.
        if (Client is k8s.Kubernetes client && client.GetType() == typeof(k8s.Kubernetes))
        {
            Client = new Http11Client(client, tlsServerName: null);
        }
    }

    public void OnFailure()
    {
        if (_shared is not null)
        {
            // The request may have needed a setting that the application's client doesn't reveal.
            Client = _shared;
        }
    }

    public void Dispose() => _own?.Dispose();

    private Http11Client Connect(KubernetesClientConfiguration configuration)
    {
        // A new connection may reach a healthier server, before the lease runs out.
        configuration.FirstMessageHandlerSetup = static h => h.PooledConnectionLifetime = TimeSpan.FromSeconds(3);
        _own = new k8s.Kubernetes(configuration);
        return new Http11Client(_own, configuration.TlsServerName);
    }
}
