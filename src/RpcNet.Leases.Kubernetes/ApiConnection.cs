using k8s;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Chooses the client for the next request, from the way that earlier requests failed.</summary>
internal sealed class ApiConnection : IDisposable
{
    private readonly IKubernetes? _shared;
    private readonly string? _host;
    private readonly Lock _reloading = new();
    private k8s.Kubernetes? _own;

    public ApiConnection(IKubernetes shared)
    {
        _shared = shared;
        Client = shared;
    }

    public ApiConnection(KubernetesClientConfiguration configuration)
    {
        _host = configuration.Host;
        Client = Connect(configuration);
    }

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
        // The application's connections can't be closed, only avoided.
        if (_shared is not null && Client.CoordinationV1 is k8s.Kubernetes client && Http11Client.CanWrap(client))
        {
            Client = new Http11Client(client);
        }
    }

    public void OnFailure(bool mayNeedNewCredentials)
    {
        if (_shared is not null)
        {
            // The request may have needed a setting that the application's client doesn't reveal.
            Client = _shared;
        }
        else if (mayNeedNewCredentials)
        {
            Reload();
        }
    }

    public void Dispose() => _own?.Dispose();

    private void Reload()
    {
        // A credential plugin can take minutes, and attempts mustn't queue up behind it.
        var isFirst = _reloading.TryEnter();
        if (!isFirst)
        {
            return;
        }

        try
        {
            // After a change of context, the file describes another cluster, with other leases.
            if (LoadConfiguration() is { } configuration && configuration.Host == _host)
            {
                var previous = _own;
                Client = Connect(configuration);
                previous?.Dispose();
            }
        }
        catch (Exception)
        {
            // The file may be half written. The caller reports the refusal, and the next one leads here again.
        }
        finally
        {
            _reloading.Exit();
        }
    }

    private k8s.Kubernetes Connect(KubernetesClientConfiguration configuration)
    {
        // A new connection may reach a healthier server, before the lease runs out.
        configuration.FirstMessageHandlerSetup = static h => h.PooledConnectionLifetime = TimeSpan.FromSeconds(3);
        _own = new k8s.Kubernetes(configuration, new Http11Handler());
        return _own;
    }
}
