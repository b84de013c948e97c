using k8s;
using k8s.Models;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Coordination.Tests.Support;
using RpcNet.Hosting;

namespace RpcNet.Coordination.Tests.Stores;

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
        await Child.WaitAsync(async () => await Record.ExceptionAsync(() => Open(Configure).ReadAsync("job", Token).AsTask()) is null, static () => "The role has no effect.");
        return Configure;
    }
}
