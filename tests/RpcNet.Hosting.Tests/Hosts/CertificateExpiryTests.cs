using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Support;
using static RpcNet.Hosting.Tests.Support.CertificateShape;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>A connection has its certificate's rights only while the whole chain is valid.</summary>
public sealed class CertificateExpiryTests : IAsyncDisposable
{
    private const string Member = "CN=orders orders";
    private const string Stated = "Cluster:TargetHost=orders";
    private const string Operator = "CN=alice spiffe://rpcnet/operator/alice +client";

    private readonly CertifiedCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(Operator)]
    [InlineData(Member)]
    public async Task Drain_RightAfterTheCertificateExpired_IsRefused(string shape)
    {
        await _cluster.StartAsync("a", Issue(Member, _cluster.Root), Stated);
        var identity = Issue(shape, _cluster.Root, until: 10);
        var channel = _cluster.Call(() => identity);
        await CertifiedCluster.DrainAsync(channel, "a");

        _cluster.Clock.SetDay(11);

        await Assert.ThrowsAsync<RpcFaultException>(() => CertifiedCluster.DrainAsync(channel, "a"));
    }

    [Theory]
    [InlineData(10, 50, 50, false)]
    [InlineData(50, 10, 50, false)]
    [InlineData(50, 50, 10, false)]
    [InlineData(50, 50, 50, true)]
    public async Task CallsStreamsAndGossip_EndWithAnyCertificateOfTheChain(int leafDays, int intermediateDays, int rootDays, bool isIntermediateRevoked)
    {
        var root = Issue("CN=second +ca", issuer: null, until: rootDays);
        var intermediate = Issue("CN=issuing +ca", root, until: intermediateDays);
        var (web, alice) = (Issue("CN=web web", intermediate, until: leafDays), Issue(Operator, intermediate, until: leafDays));
        _cluster.Trust(_cluster.Root, root);
        WriteList(Identities.RevocationList(root.Certificate));
        await _cluster.StartAsync("a", Issue(Member, _cluster.Root), Stated);
        var gossip = await _cluster.JoinAsync(Issue(Member, intermediate, until: leafDays));
        var greeter = _cluster.Call(() => web).CreateClient<IGreeter>();
        var call = greeter.GreetAsync("you", Token).AsTask();
        var updates = 0;
        var watch = _cluster.Call(() => alice).CreateClient<IAdminService>().WatchAsync(new WatchRequest { Follow = true }, Token)
            .CountAsync(_ => Interlocked.Increment(ref updates) > 0, Token).AsTask();
        await Eventually.True(() => _cluster.Greeter.Entered.Task.IsCompleted && Volatile.Read(ref updates) > 0 && _cluster.Log.Has(2030), "all are served");

        if (isIntermediateRevoked)
        {
            WriteList(Identities.RevocationList(root.Certificate, certificates: intermediate.Certificate));
            await _cluster.ReloadAsync();
        }

        await _cluster.Clock.PassAsync(11, () => call.IsFaulted && watch.IsFaulted && gossip.Closed.IsCompleted, "all are closed");
        var (id, reason) = isIntermediateRevoked ? (2105, "has been revoked") : (2120, "expired on");
        Assert.Contains(_cluster.Log.Entries, e => e.Id.Id == id && e.Text.Contains(reason, StringComparison.Ordinal));
        await Assert.ThrowsAsync<RpcFaultException>(() => greeter.MeasureAsync("you", Token).AsTask());

        void WriteList(string list) => File.WriteAllText(_cluster.Folder.File("ca.crl"), list);
    }

    [Fact]
    public async Task Members_ThatRenewedInTime_LoseNothingWhenTheOldCertificateExpires()
    {
        var (old, renewed) = (Issue(Member, _cluster.Root, until: 20), Issue(Member, _cluster.Root));
        await _cluster.StartAsync("a", old, Stated);
        await _cluster.StartAsync("b", old, Stated);
        await _cluster.CallWorkerAsync();
        _cluster.Write("a", renewed);
        _cluster.Write("b", renewed);
        await _cluster.ReloadAsync();

        await _cluster.Clock.PassAsync(19, () => _cluster.Log.Has(1002), "the caller is asked to reconnect");
        await _cluster.CallWorkerAsync();
        var call = _cluster.First.GetRequiredService<IGreeter>().GreetAsync("you", Token).AsTask();
        await _cluster.Greeter.Entered.Task.WaitAsync(Token);
        var admissions = CountAdmissions();
        await _cluster.Clock.PassAsync(21, () => CountAdmissions() > admissions, "gossip uses the renewed certificate");

        _cluster.Greeter.Gate.SetResult();
        Assert.Equal("Hello you, at last", await call);
        Assert.DoesNotContain(_cluster.Log.Entries, static e => e.Id.Id is 2021 or 3030);

        int CountAdmissions() => _cluster.Log.Entries.Count(static e => e.Id.Id == 2030);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Names:partner:TrustedCaPath=old.crt")]
    public async Task Authority_Removed_EndsControlAndGossipAndLetsRunningCallsFinish(string otherUse)
    {
        var old = Issue("CN=old +ca", issuer: null);
        var alice = Issue(Operator, old);
        _cluster.Trust(_cluster.Root, old);
        _cluster.Write("old", old);
        await _cluster.StartAsync("a", Issue(Member, _cluster.Root), $"{Stated} {otherUse}");
        var gossip = await _cluster.JoinAsync(Issue(Member, old));
        var channel = _cluster.Call(() => alice);
        var call = channel.CreateClient<IGreeter>().GreetAsync("you", Token).AsTask();
        await _cluster.Greeter.Entered.Task.WaitAsync(Token);
        await CertifiedCluster.DrainAsync(channel, "a");

        _cluster.Trust(_cluster.Root);
        await _cluster.ReloadAsync();

        await Assert.ThrowsAsync<RpcFaultException>(() => CertifiedCluster.DrainAsync(channel, "a"));
        await Eventually.True(() => gossip.Closed.IsCompleted && _cluster.Log.Has(1002), "both have to reconnect");
        _cluster.Greeter.Gate.SetResult();
        Assert.Equal("Hello you, at last", await call);
    }
}
