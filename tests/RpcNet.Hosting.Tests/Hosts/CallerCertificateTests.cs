using RpcNet.Hosting.Tests.Support;
using static RpcNet.Hosting.Tests.Support.CertificateShape;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>Callers whose certificates resemble those of members, on real connections.</summary>
public sealed class CallerCertificateTests : IAsyncDisposable
{
    private readonly CertifiedCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("CN=a orders.company.example", "Cluster:TargetHost=orders.company.example", "CN=web *.company.example")]
    [InlineData("CN=orders orders", "Cluster:TargetHost=orders", "CN=orders")]
    [InlineData("CN=x *.company.example", "Cluster:TargetHost=orders.company.example", "CN=x *.company.example")]
    [InlineData("CN=orders orders api", "Cluster:TargetHost=orders", "CN=web web api")]
    [InlineData("CN=a spiffe://rpcnet/member/a api", "", "CN=web web api", "Development")]
    [InlineData("CN=a spiffe://rpcnet/member/a localhost", "Cluster:TrustedCaPath=ca.crt", "CN=web spiffe://rpcnet/client/web +client")]
    public async Task Caller_CanCall_ButNeitherDrainNorJoin(string member, string settings, string caller, string environment = "Production")
    {
        await _cluster.StartAsync("a", Issue(member, _cluster.Root), settings, environment);
        var identity = Issue(caller, _cluster.Root);
        var channel = _cluster.Call(() => identity);
        Assert.Equal(3, await channel.CreateClient<IGreeter>().MeasureAsync("you", TestContext.Current.CancellationToken));

        var gossip = await _cluster.JoinAsync(identity);
        await Eventually.True(() => gossip.Closed.IsCompleted || _cluster.Log.Has(2030), "the member decides");
        var drain = await Record.ExceptionAsync(() => CertifiedCluster.DrainAsync(channel, "a"));

        Assert.Equal((true, RpcStatusCode.PermissionDenied), (_cluster.Log.Has(2021), (drain as RpcFaultException)?.Status));
    }

    [Theory]
    [InlineData("CN=web spiffe://rpcnet/client/web +client", "", "lacks the server authentication usage")]
    [InlineData("CN=alice spiffe://rpcnet/operator/alice +client", "Cluster:TargetHost=orders", "lacks the server authentication usage")]
    [InlineData("CN=company *.company.example", "Cluster:TargetHost=*.company.example", "TargetHost = '*.company.example': must be one DNS name")]
    [InlineData("CN=orders orders", "Cluster:TargetHost=orders:61000", "TargetHost = 'orders:61000': must be one DNS name")]
    public async Task Member_ThatOthersWouldRefuse_SaysWhyAtTheStart(string shape, string settings, string reason)
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => _cluster.StartAsync("a", Issue(shape, _cluster.Root), settings));
        Assert.Contains(reason, e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Caller_AtTheAddressOfASeed_IsNotJoined()
    {
        await _cluster.StartAsync("web", Issue("CN=web *.company.example", _cluster.Root), "Cluster:TrustedCaPath=ca.crt");
        await _cluster.StartAsync("a", Issue("CN=a orders.company.example", _cluster.Root), "Cluster:TargetHost=orders.company.example");

        await Eventually.True(() => _cluster.Log.Has(3030) || _cluster.Log.Has(2022), "the member decides");
        Assert.Contains(_cluster.Log.Entries, static e => e.Id.Id == 3030 && e.Text.Contains("only by a wildcard", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("CN=company *.company.example", "Cluster:TargetHost=orders.company.example Cluster:TrustedCaPath=members.crt", false)]
    [InlineData("CN=company *.company.example", "Cluster:TrustedCaPath=members.crt", false)]
    [InlineData("CN=localhost +ca", "Cluster:TrustedCaPath=members.crt", true)]
    public async Task Members_ThatListTheOldAndTheRenewedSharedCertificate_WorkTogether(string shape, string settings, bool isSelfSigned)
    {
        var issuer = isSelfSigned ? null : _cluster.Root;
        var (old, renewed) = (Issue(shape, issuer), Issue(shape, issuer));
        _cluster.Trust(old, renewed);
        File.Copy(_cluster.Folder.File("ca.crt"), _cluster.Folder.File("members.crt"));
        _cluster.Trust(issuer ?? old, issuer ?? renewed);
        await _cluster.StartAsync("a", old, settings);
        await _cluster.StartAsync("b", renewed, settings);

        await _cluster.CallWorkerAsync();
        await CertifiedCluster.DrainAsync(_cluster.Call(() => renewed), "b");
        var other = Issue(shape, issuer);
        await Assert.ThrowsAsync<RpcFaultException>(() => CertifiedCluster.DrainAsync(_cluster.Call(() => other), "a"));
    }

    [Fact]
    public async Task Members_WithOneSelfSignedCertificateAndNoAuthority_TrustOnlyIt()
    {
        var (shared, other) = (Issue("CN=localhost +ca", issuer: null), Issue("CN=localhost +ca", issuer: null));
        await _cluster.StartAsync("a", shared, "TrustedCaPath=");
        await _cluster.StartAsync("b", shared, "TrustedCaPath=");

        await _cluster.CallWorkerAsync();
        await Assert.ThrowsAsync<RpcFaultException>(() => CertifiedCluster.DrainAsync(_cluster.Call(() => other), "a"));
    }

    [Fact]
    public async Task Member_SelfSignedAndTrustingOthers_DoesNotStart()
    {
        var (shared, caller) = (Issue("CN=localhost +ca", issuer: null), Issue("CN=localhost +ca", issuer: null));
        _cluster.Trust(shared, caller);

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => _cluster.StartAsync("a", shared));

        Assert.Contains("Cluster:TrustedCaPath to a file with the members' certificates", e.Message, StringComparison.Ordinal);
    }
}
