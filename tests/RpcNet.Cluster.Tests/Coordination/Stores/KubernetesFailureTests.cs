using System.Diagnostics;
using System.Reflection;
using k8s;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

[Collection(nameof(Kubeconfig))]
[Tier(Tier.CI)]
public sealed class KubernetesFailureTests : StoreTestBase
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connection_Silent_IsReplaced(bool isShared)
    {
        await using var server = new MockApiServer { HasSilentHttp2 = true };
        await using var name = new MovingAddress(server.Address);
        using var file = new Kubeconfig(name.EndPoint);
        var store = Open(file.Use(isShared));

        Assert.Equal(First, await ReadWithRetriesAsync(store));
        name.SilenceOpenConnections();
        Assert.Equal(First, await ReadWithRetriesAsync(store));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connection_Silent_OfASubclassOrWrapper_IsReplaced(bool isWrapped)
    {
        await using var server = new MockApiServer { HasSilentHttp2 = true, AcceptedToken = "own" };
        using var client = new ClientWithToken(new() { Host = $"https://{server.Address}", SkipTlsVerify = true });
        var wrapper = DispatchProxy.Create<IKubernetes, Wrapper>();
        ((Wrapper)wrapper).Inner = client;

        var store = Open(rpc => rpc.AddKubernetesLeases("default").Services.AddSingleton(isWrapped ? wrapper : client));

        Assert.Equal(First, await ReadWithRetriesAsync(store));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Library_WithAnotherProtectedMethod_StillKeepsLeases()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().Rename("KubernetesClient", "SendRequestRaw")
                .RunAsync($"*.{nameof(Library_WithAnotherProtectedMethod_StillKeepsLeases)}");
            return;
        }

        await Connection_Silent_IsReplaced(isShared: false);

        var warnings = new Warnings();
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        var store = Open(file.Use(isShared: true) + (rpc => rpc.Services.AddLogging(log => log.AddProvider(warnings))));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.ReadAsync("job", new(canceled: true)).AsTask());

        Assert.Equal(First, await store.ReadAsync("job", Token));
        Assert.Equal(1, warnings.Count(6300));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(500)]
    public async Task Response_ThatStopsHalfway_CanBeCancelled(int status)
    {
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        using var limit = new CancellationTokenSource();
        server.Answer = _ =>
        {
            limit.CancelAfter(300);
            return MockApiServer.Respond(status)[..^1];
        };

        var reading = Open(file.Use(isShared: false)).ReadAsync("job", limit.Token).AsTask();

        var e = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(Patience, Token));
        Assert.Equal(limit.Token, e.CancellationToken);
    }

    [Fact]
    public async Task Server_ThatFailsBehindALoadBalancer_IsLeft()
    {
        await using var failing = new MockApiServer { Answer = static _ => MockApiServer.Respond(500) };
        await using var healthy = new MockApiServer();
        await using var name = new MovingAddress(failing.Address);
        using var file = new Kubeconfig(name.EndPoint);
        var store = Open(file.Use(isShared: false));
        await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());

        name.Target = healthy.Address;

        Assert.Equal(First, await ReadWithRetriesAsync(store));
    }

    [Fact]
    public async Task Token_Refused_IsReadAgain_ButNotForAnotherCluster()
    {
        await using var server = new MockApiServer { AcceptedToken = "new" };
        await using var other = new MockApiServer { AcceptedToken = "new" };
        using var file = new Kubeconfig(server.Address);
        var store = Open(file.Use(isShared: false));

        file.Write(other.Address, "new");
        await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
        await File.WriteAllTextAsync(file.FileName, "{ half written", Token);
        await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
        file.Write(server.Address, "new");

        Assert.Equal(First, await ReadWithRetriesAsync(store));
    }

    [Theory]
    [InlineData(404)]
    [InlineData(409)]
    public async Task Lease_DeletedDuringAWrite_IsNotWritten(int status)
    {
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        server.Answer = method => method == "GET" ? MockApiServer.Lease : MockApiServer.Respond(status);

        Assert.False(await Open(file.Use(isShared: false)).TryWriteAsync("job", First, Second, Token));
    }

    [Fact]
    public async Task Namespace_Terminating_IsNotBlamedOnTheRole()
    {
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        var refusal = MockApiServer.Respond(403, """{"details":{"causes":[{"reason":"NamespaceTerminating"}]}}""");
        server.Answer = method => method == "GET" ? MockApiServer.Respond(404) : refusal;

        var writing = Open(file.Use(isShared: false)).TryWriteAsync("job", default, First, Token).AsTask();

        Assert.EndsWith("is being deleted", (await Assert.ThrowsAsync<IOException>(() => writing)).Message);
    }

    [Fact]
    public async Task Server_Overloaded_GetsAPause()
    {
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        var store = Open(file.Use(isShared: false));
        await store.ReadAsync("job", Token);
        server.Answer = static _ => MockApiServer.Respond(429);
        var watch = Stopwatch.StartNew();

        await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());

        Assert.True(watch.Elapsed > TimeSpan.FromSeconds(0.9));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public async Task Configuration_Missing_IsAnErrorAtTheStart_UnlessTheContainerHasAClient(string? variable)
    {
        Assert.SkipWhen(File.Exists(KubernetesClientConfiguration.KubeConfigDefaultLocation), "There's a kubeconfig.");
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        Kubeconfig.Select(variable);

        var e = Assert.Throws<RpcNetStartupException>(() => Open(file.Use(isShared: false)));

        Assert.Contains("automountServiceAccountToken", e.Message);
        Assert.Equal(First, await Open(file.Use(isShared: true)).ReadAsync("job", Token));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("{ not yaml")]
    public async Task Kubeconfig_Unreadable_IsAnErrorAtTheStart(string? content)
    {
        await using var server = new MockApiServer();
        using var file = new Kubeconfig(server.Address);
        await File.WriteAllTextAsync(file.FileName, content, Token);
        Kubeconfig.Select(content is null ? $"{file.FileName}.missing" : file.FileName);

        Assert.Throws<RpcNetStartupException>(() => Open(file.Use(isShared: false)));
    }

    [Fact]
    public async Task Kubeconfig_InSeveralFiles_IsMerged()
    {
        await using var server = new MockApiServer();
        using var first = new Kubeconfig(server.Address);
        using var second = new Kubeconfig(server.Address);
        await File.WriteAllTextAsync(first.FileName, "current-context: test", Token);
        Kubeconfig.Select($"{first.FileName}{Path.PathSeparator}{second.FileName}");

        Assert.Equal(First, await Open(first.Use(isShared: false)).ReadAsync("job", Token));
    }

    public class Wrapper : DispatchProxy
    {
        public IKubernetes? Inner { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Inner, args);
    }

    private sealed class ClientWithToken(KubernetesClientConfiguration configuration) : Kubernetes(configuration)
    {
        protected override Task<HttpResponseMessage> SendRequestRaw(
            string requestContent, HttpRequestMessage httpRequest, CancellationToken cancellationToken)
        {
            httpRequest.Headers.Authorization = new("Bearer", "own");
            return base.SendRequestRaw(requestContent, httpRequest, cancellationToken);
        }
    }
}
