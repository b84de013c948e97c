using System.Net;
using k8s;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>A file that KUBECONFIG names. Tests that use it share a collection, as the variable is global.</summary>
internal sealed class Kubeconfig : IDisposable
{
    private readonly string? _before = Environment.GetEnvironmentVariable("KUBECONFIG");

    public Kubeconfig(IPEndPoint server)
    {
        Assert.SkipWhen(KubernetesClientConfiguration.IsInCluster(), "In a pod, the store would use the real cluster.");
        FileName = Path.GetTempFileName();
        Write(server, "admin-token");
        Select(FileName);
    }

    public string FileName { get; }

    public static void Select(string? files) => Environment.SetEnvironmentVariable("KUBECONFIG", files);

    public Action<IRpcNetBuilder> Use(bool isShared, string? space = null) => rpc =>
    {
        rpc.AddKubernetesLeases(space);
        if (isShared)
        {
            var configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(FileName);
            rpc.Services.AddSingleton<IKubernetes>(_ => new Kubernetes(configuration));
        }
    };

    public void Write(IPEndPoint server, string token) => File.WriteAllText(FileName, $$"""
        current-context: test
        contexts: [{ name: test, context: { cluster: test, user: test } }]
        clusters: [{ name: test, cluster: { server: "https://{{server}}", insecure-skip-tls-verify: true } }]
        users: [{ name: test, user: { token: {{token}} } }]
        """);

    public void Dispose()
    {
        Select(_before);
        File.Delete(FileName);
    }
}
