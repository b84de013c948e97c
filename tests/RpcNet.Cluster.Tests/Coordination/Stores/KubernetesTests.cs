using k8s;
using k8s.Models;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

[Collection(nameof(Kubeconfig))]
[Tier(Tier.Nightly)]
public sealed class KubernetesTests(KubernetesServer server) : LeaseStoreConformance, IClassFixture<KubernetesServer>
{
    private readonly string _space = $"test-{Guid.NewGuid():N}";

    [Fact]
    public async Task Account_WithoutTheRole_IsToldWhatItNeeds()
    {
        var app = await server.ConnectAsync("app");

        var e = await Assert.ThrowsAsync<IOException>(() => Open(rpc => rpc.AddKubernetesLeases("default").Services.AddSingleton(app)).ReadAsync("NightlyJob", Token).AsTask());

        Assert.StartsWith("Kubernetes, Lease default/rpcnet-nightlyjob: forbidden; the service account needs the verbs get, create and update", e.Message);
    }

    [Fact]
    public async Task Lease_OfAnotherProgram_IsLeftAlone()
    {
        var store = Open(await PrepareAsync());
        using var admin = await server.ConnectAsync("admin");
        var foreign = new V1Lease { Metadata = new() { Name = "rpcnet-job" }, Spec = new() { HolderIdentity = "other", LeaseDurationSeconds = 15 } };
        await admin.CoordinationV1.CreateNamespacedLeaseAsync(foreign, _space, cancellationToken: Token);

        Assert.Contains("another program uses it", (await Assert.ThrowsAsync<InvalidDataException>(() => store.ReadAsync("job", Token).AsTask())).Message);
    }

    [Fact]
    public async Task Namespace_MissingOrTerminating_IsNamedAsTheReason()
    {
        using var admin = await server.ConnectAsync("admin");
        var store = Open(rpc => rpc.AddKubernetesLeases(_space).Services.AddSingleton(admin));
        async Task<string?> CreateAsync() => (await Record.ExceptionAsync(
            () => store.TryWriteAsync($"{Guid.NewGuid()}", default, First, Token).AsTask()))?.Message;
        Assert.EndsWith("the namespace doesn't exist", await CreateAsync());
        await PrepareAsync();

        await admin.CoreV1.DeleteNamespaceAsync(_space, cancellationToken: Token);

        await Eventually.True(async () => await CreateAsync() is not null, static () => "The namespace still works.");
        Assert.EndsWith("the namespace is being deleted", await CreateAsync());
    }

    [Fact]
    public async Task Lease_DeletedDuringAWrite_IsNotCreatedAgain()
    {
        await PrepareAsync();
        using var admin = await server.ConnectAsync("admin");
        using var file = new Kubeconfig(server.Address);
        using IKubernetes client = new Kubernetes(
            KubernetesClientConfiguration.BuildConfigFromConfigFile(file.FileName),
            new BeforeUpdate(() => admin.CoordinationV1.DeleteNamespacedLeaseAsync("rpcnet-job", _space)));
        var store = Open(rpc => rpc.AddKubernetesLeases(_space).Services.AddSingleton(client));
        await store.TryWriteAsync("job", default, First, Token);

        Assert.False(await store.TryWriteAsync("job", First, Second, Token));
        Assert.Equal(default, await store.ReadAsync("job", Token));
    }

    [Theory]
    [InlineData("connection", false)]
    [InlineData("connection", true)]
    [InlineData("etcd", false)]
    [InlineData("kube-apiserver", true)]
    public async Task Job_AfterAFailure_HasAHolder(string failing, bool isShared)
    {
        await PrepareAsync();
        await using var name = new MovingAddress(server.Address);
        using var file = new Kubeconfig(name.EndPoint);

        await SurviveAsync(
            file.Use(isShared, _space),
            () => failing == "connection" ? Task.Run(name.SilenceOpenConnections) : server.InterruptAsync(failing));
    }

    /// <summary>The tests run with the rights that the manual names.</summary>
    protected override async Task<Action<IRpcNetBuilder>> PrepareAsync()
    {
        using var admin = await server.ConnectAsync("admin");
        var (app, named) = (await server.ConnectAsync("app"), new V1ObjectMeta { Name = "leases" });
        await admin.CoreV1.CreateNamespaceAsync(new V1Namespace { Metadata = new() { Name = _space } });
        await admin.RbacAuthorizationV1.CreateNamespacedRoleAsync(
            new V1Role { Metadata = named, Rules = [new() { ApiGroups = ["coordination.k8s.io"], Resources = ["leases"], Verbs = ["get", "create", "update"] }] }, _space);
        await admin.RbacAuthorizationV1.CreateNamespacedRoleBindingAsync(
            new V1RoleBinding { Metadata = named, RoleRef = new() { Kind = "Role", Name = "leases" }, Subjects = [new() { Kind = "User", Name = "app" }] }, _space);
        void Configure(IRpcNetBuilder rpc) => rpc.AddKubernetesLeases(_space).Services.AddSingleton(app);
        await Eventually.True(async () => await Record.ExceptionAsync(() => Open(Configure).ReadAsync("job", Token).AsTask()) is null, static () => "The role has no effect.");
        return Configure;
    }

    private sealed class BeforeUpdate(Func<Task> action) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await (request.Method == HttpMethod.Put ? action() : Task.CompletedTask);
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
