using System.Net;
using System.Security.Cryptography;
using k8s;
using RpcNet.Cluster.Tests.Coordination.Support;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>The real API server of Kubernetes with etcd, on loopback. The user "admin" may do everything, and "app" what roles allow.</summary>
public sealed class KubernetesServer : IDisposable
{
    private static readonly string Programs = $"{Child.Stores}/kubernetes/bin";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-kubernetes-");
    private readonly List<Func<ChildProcess>> _commands = [];
    private readonly List<ChildProcess> _servers = [];
    private readonly int _port = Ports.Find();
    private Task? _starting;

    public IPEndPoint Address => new(IPAddress.Loopback, _port);

    public async Task<IKubernetes> ConnectAsync(string user)
    {
        Assert.SkipUnless(File.Exists($"{Programs}/kube-apiserver"), "kube-apiserver is missing; eng/setup/stores.sh gets it.");
        await (_starting ??= StartAsync());
        return Connect(user);
    }

    /// <summary>Kills etcd or the API server, and starts it again after leases have run out.</summary>
    public async Task InterruptAsync(string program)
    {
        var index = program == "etcd" ? 0 : 1;
        _servers[index].Dispose();
        await Task.Delay(TimeSpan.FromSeconds(8));
        _servers[index] = _commands[index]();
        await WaitUntilReadyAsync();
    }

    public void Dispose()
    {
        _servers.ForEach(static server => server.Dispose());
        _folder.Delete(recursive: true);
    }

    private Kubernetes Connect(string user) => new(new KubernetesClientConfiguration { Host = $"https://127.0.0.1:{_port}", AccessToken = $"{user}-token", SkipTlsVerify = true });

    private async Task StartAsync()
    {
        var (folder, clients, peers) = (_folder.FullName, $"http://127.0.0.1:{Ports.Find()}", $"http://127.0.0.1:{Ports.Find()}");
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync($"{folder}/accounts.key", key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync($"{folder}/tokens.csv", "admin-token,admin,1,system:masters\napp-token,app,2\n");
        _commands.Add(() => Child.Start(
            $"{Programs}/etcd",
            $"--data-dir={folder}/etcd",
            $"--listen-client-urls={clients}",
            $"--advertise-client-urls={clients}",
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
            $"--initial-cluster=default={peers}"));
        _commands.Add(() => Child.Start(
            $"{Programs}/kube-apiserver",
            $"--etcd-servers={clients}",
            $"--cert-dir={folder}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            $"--secure-port={_port}",
            "--endpoint-reconciler-type=none",
            "--authorization-mode=RBAC",
            $"--token-auth-file={folder}/tokens.csv",
            "--service-cluster-ip-range=10.96.0.0/24",
            "--service-account-issuer=https://localhost",
            $"--service-account-key-file={folder}/accounts.key",
            $"--service-account-signing-key-file={folder}/accounts.key"));
        _servers.AddRange(_commands.Select(static start => start()));
        await WaitUntilReadyAsync();
    }

    private async Task WaitUntilReadyAsync()
    {
        using var admin = Connect("admin");
        await Eventually.True(
            async () => await Record.ExceptionAsync(() => admin.CoreV1.ReadNamespaceAsync("default")) is null, () => string.Join('\n', _servers));
    }
}
