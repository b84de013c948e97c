using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster.Swim;
using RpcNet.Cluster.Tests.Client;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Membership;

/// <summary>For which node a connection may speak: the one in its certificate, or the first one where the certificate names none.</summary>
public class GossipSenderTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly LogRecorder _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("spiffe://rpcnet/member/a", 1, "it claims to be node 'b', but its certificate is that of node 'a'")]
    [InlineData("spiffe://RpcNet/member/b", 1, "it claims to be node 'a', but its certificate is that of node 'b'")]
    [InlineData("spiffe://rpcnet/ns/default", 1, "it claims to be node 'b', but was node 'a' before")]
    [InlineData(null, 1, "it claims to be node 'b', but was node 'a' before")]
    [InlineData("spiffe://billing/member/a", 0, "its certificate is for the cluster 'billing', and this is 'rpcnet'")]
    public async Task Connection_ThatSpeaksForAnotherNode_IsClosed(string? name, int received, string reason)
    {
        await using var node = await StartAsync();
        using var certificate = name is null ? null : Issue(name);
        var connection = Connect(certificate, "a", "b");
        await node.HandleConnectionAsync(connection, Token).WaitAsync(Limit, Token);

        Assert.Equal(TransportError.Disposed, (await connection.Closed).Error);
        Assert.Equal(received, node.ReceivedMessages);
        Assert.EndsWith(reason, Assert.Single(_log.Lines, static l => l.Id == 3040).Text);
    }

    [Fact]
    public async Task Connection_OfARefusedPeer_IsClosedWhileItIsOpen()
    {
        await using var node = await StartAsync();
        var (refused, other) = (Connect(null, "a"), Connect(null, "b"));
        var serving = node.HandleConnectionAsync(refused, Token);
        var others = node.HandleConnectionAsync(other, Token);
        await Eventually.True(() => node.ReceivedMessages == 2, "both are open");

        await node.CloseConnectionsAsync(c => c == refused);

        await serving.WaitAsync(Limit, Token);
        Assert.False(other.Closed.IsCompleted);
        other.End(TransportError.ConnectionAborted);
        await others.WaitAsync(Limit, Token);
    }

    private static FakeConnection Connect(X509Certificate2? certificate, params string[] senders)
    {
        var connection = new FakeConnection(new IPEndPoint(IPAddress.Loopback, 7001)) { RemoteCertificate = certificate };
        foreach (var sender in senders)
        {
            connection.Incoming.Enqueue(new FakeStream(SwimCodec.Encode(new SwimMessage
            {
                Kind = MessageKind.Gossip,
                Cluster = SwimMachine.ClusterHash("rpcnet"),
                From = new NodeIdentity(new NodeId(sender), 1),
            }).ToArray()));
        }

        return connection;
    }

    private static X509Certificate2 Issue(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddUri(new Uri(name));
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }

    private async Task<ClusterNode> StartAsync()
    {
        var node = new ClusterNode(
            new ClusterOptions { NodeId = "local" },
            new FakeTransport(),
            static _ => throw new InvalidOperationException("Nobody is dialled."),
            loggerFactory: _log);
        await node.StartAsync(new IPEndPoint(IPAddress.Loopback, 7000), cancellationToken: Token);
        return node;
    }
}
