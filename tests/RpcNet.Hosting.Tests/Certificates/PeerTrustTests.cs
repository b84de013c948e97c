using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;
using static RpcNet.Hosting.Tests.Support.CertificateShape;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>No name makes up for a flaw in the chain, whichever part of the host asks.</summary>
public sealed class PeerTrustTests
{
    [Theory]
    [InlineData("Production", "Cluster:TargetHost=orders")]
    [InlineData("Development", "")]
    public async Task Role_NeedsAValidChainOfTheMembersAuthority(string environment, string settings)
    {
        await using var cluster = new CertifiedCluster();
        var (root, callers, stranger) = (cluster.Root, Issue("CN=callers +ca", issuer: null), Issue("CN=root +ca", issuer: null));
        var (issuing, expired, revoked) = (Issue("CN=issuing +ca", root), Issue("CN=expired +ca", root, -9, -1), Issue("CN=revoked +ca", root));
        var leaf = Issue("CN=web web", root);
        cluster.Write("callers", callers);
        await File.WriteAllTextAsync(
            cluster.Folder.File("ca.crl"), Identities.RevocationList(root.Certificate, certificates: revoked.Certificate), TestContext.Current.CancellationToken);
        await cluster.StartAsync(
            "a", Issue("CN=orders orders", root), $"TrustedCaPath=callers.crt Cluster:TrustedCaPath=ca.crt RevocationListPath=ca.crl {settings}", environment);
        var certificates = Assert.IsType<RpcCertificates>(cluster.First.GetService(typeof(IRpcCertificates)));
        (string, PeerRole)[] shapes =
        [
            ("CN=orders orders", PeerRole.Member), ("CN=b spiffe://rpcnet/member/b", PeerRole.Member),
            ("CN=alice spiffe://rpcnet/operator/alice", PeerRole.Operator), ("CN=web spiffe://rpcnet/client/web", PeerRole.Caller),
        ];
        foreach (var (shape, role) in shapes)
        {
            Assert.All([Issue(shape, root), Issue($"{shape} +any", issuing)], peer => Expect(role, peer));
            Expect(PeerRole.Caller, Issue(shape, callers));
            Assert.All(
                [
                    Issue(shape, stranger), Issue($"{shape} +ca", issuer: null), Issue(shape, root, -9, -1), Issue(shape, root, from: 1), Issue(shape, expired),
                    Issue(shape, revoked), Issue(shape, leaf), new(Issue(shape, issuing).Certificate),
                ],
                peer => Expect(PeerRole.Nobody, peer));
        }

        void Expect(PeerRole role, TlsIdentity peer)
        {
            var client = new PeerCertificateContext(peer.Certificate, peer.Intermediates, null, null);
            var server = client with { TargetHost = "10.0.0.1" };
            Assert.Equal(role, certificates.Identify(client).Role);
            Assert.Equal(role != PeerRole.Nobody, certificates.ValidateClient!(client) is null);
            Assert.Equal(role == PeerRole.Member, certificates.ValidateMember(server) is null);
            Assert.Equal(role == PeerRole.Member, certificates.GetWorkerValidator("IGreeter", isReported: true)(server) is null);
        }
    }
}
