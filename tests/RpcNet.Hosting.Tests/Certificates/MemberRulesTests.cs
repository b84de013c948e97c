using System.Collections.Concurrent;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>Who a trusted certificate is, over the product of the node's certificate, the peer's, the settings and the direction.</summary>
public sealed class MemberRulesTests
{
    private const string Name = "orders.company.example";

    /// <summary>Names that the certificates of unrelated services have in common.</summary>
    private static readonly string[] s_extras =
    [
        "", " localhost", " LOCALHOST.", " localhost.localdomain ip6-localhost host.docker.internal app.localhost", " 127.0.0.1 ::1 10.0.0.1",
        " app1 APP1.company.example", " app2.company.example", " *.company.example", " *.company.example company.example",
    ];

    private static readonly string[] s_usages = ["", " +any", " +client", " +server", " +ca"];
    private static readonly string[] s_named = [$"CN=a {Name}", "CN=b b.company.example ORDERS.Company.Example.", $"- {Name} orders"];
    private static readonly string[] s_shared = ["CN=*.company.example *.company.example", $"CN={Name}", "CN=localhost", "CN=m localhost", "- 10.0.0.9"];
    private static readonly string[] s_members = [.. s_named, .. s_shared, "CN=a spiffe://rpcnet/member/a"];
    private static readonly string?[] s_dialed = [null, "10.0.0.1"];
    private static readonly RpcNetClusterCertificateOptions[] s_byName = [new() { TargetHost = Name }, new() { TargetHost = "Orders.company.example.", TrustedCaPath = "ca" }];
    private static readonly RpcNetClusterCertificateOptions[] s_settings = [new(), new() { TrustedCaPath = "ca" }, .. s_byName];
    private static readonly ConcurrentDictionary<(string Shape, bool IsOwn), TlsIdentity> s_certificates = [];

    [Fact]
    public void OtherService_IsACaller_WhateverElseTheCertificatesShare()
    {
        string[] callers = ["CN=web", "CN=web web.company.example", $"CN={Name},OU=web", "CN=localhost web", $"CN=a x.{Name} {Name}.test", "- spiffe://rpcnet/ns/x/sa/web"];
        foreach (var (own, peer) in from extra in s_extras from own in s_members from peer in callers from usage in s_usages select (own + extra, peer + extra + usage))
        {
            Expect(PeerRole.Caller, own, peer, [new(), .. s_byName]);
        }
    }

    [Fact]
    public void WildcardOrCommonName_OnOneSide_MakesNoMember()
    {
        foreach (var (named, shared) in from named in s_named from extra in s_extras from shared in s_shared select (named + extra, shared))
        {
            Expect(PeerRole.Caller, named, shared, [new(), .. s_byName]);
            Expect(PeerRole.Caller, shared, named, [new()]);
        }
    }

    [Theory]
    [InlineData("rpcnet/member/b", nameof(PeerRole.Member))]
    [InlineData("RpcNet/operator/alice", nameof(PeerRole.Operator))]
    [InlineData("rpcnet/client/web", nameof(PeerRole.Caller))]
    [InlineData("billing/member/b", nameof(PeerRole.Caller))]
    [InlineData("rpcnet.test/operator/alice", nameof(PeerRole.Caller))]
    [InlineData("billing/client/web", nameof(PeerRole.Caller))]
    public void StatedRole_HoldsWithEveryNameAndSetting(string id, string role)
    {
        foreach (var (own, peer) in from own in s_members from names in new[] { "CN=x", s_named[0], s_shared[0] } from usage in s_usages select (own, names + usage))
        {
            Expect(Enum.Parse<PeerRole>(role), own, $"{peer} spiffe://{id}", [.. s_settings, new() { AllowAnonymous = true }]);
        }
    }

    [Fact]
    public void SameSubjectAndNames_WithAnotherKey_MakeNoMember()
    {
        foreach (var shape in from own in s_shared from extra in s_extras select own + extra)
        {
            Expect(PeerRole.Caller, shape, shape, [new(), .. s_byName]);
        }
    }

    [Theory]
    [InlineData("CN=*.company.example *.company.example", true)]
    [InlineData("CN=a " + Name, false)]
    public void SharedKey_ThatThisNodeHadBefore_CountsAfterARenewal(string next, bool isMember)
    {
        var renewed = new MemberRules("rpcnet", s_byName[0], [Get(next, isOwn: false).Certificate], CreateRules(s_shared[0], s_byName[0]));
        Assert.Equal(isMember, renewed.Identify(new(Get(s_shared[0], isOwn: true).Certificate, [], null, null), default).Refusal is null);
    }

    [Fact]
    public void AgentsName_InACertificateForServers_MakesNoMember() =>
        Expect(PeerRole.Caller, s_named[0], $"{s_named[0]} spiffe://rpcnet/agent/office", s_settings);

    [Theory]
    [InlineData("10.0.0.1", false, false)]
    [InlineData("10.0.0.1", true, true)]
    [InlineData(Name, false, true)]
    [InlineData("web.company.example", false, false)]
    public void Worker_ThatADirectorReports_NeedsAStatedNameOrItsOwnEntry(string dialed, bool isListed, bool isMember)
    {
        var worker = new PeerCertificateContext(Get($"{s_named[0]} 10.0.0.1", isOwn: false).Certificate, [], dialed, null);
        var verdict = CreateRules("CN=web web", new()).Identify(worker, new PeerTrust(null, IsListed: isListed), isReported: true);
        Assert.Equal(isMember, verdict.Refusal is null);
    }

    [Fact]
    public void SharedWildcard_RenewedWithOtherNames_IsAMemberIfItKeepsItsKey()
    {
        var shape = $"{s_shared[0]} *.company.test";
        var renewed = CertificateShape.Issue(shape, issuer: null, keyOf: Get(s_shared[0], isOwn: true));
        Assert.All(s_settings, o => Assert.Null(CreateRules(s_shared[0], o).Identify(new(renewed.Certificate, [], null, null), default).Refusal));
        Expect(PeerRole.Caller, s_shared[0], shape, s_byName);
    }

    [Fact]
    public void OwnCertificates_WithTheNameOfTheService_AreMembersOnlyByASetting()
    {
        foreach (var (own, peer) in from own in s_named from peer in s_named from extra in s_extras select (own, peer + extra))
        {
            Expect(PeerRole.Member, own, peer, s_settings[1..]);
            Expect(PeerRole.Caller, own, peer, [new()]);
        }
    }

    [Fact]
    public void CertificateForClientsOnly_NeedsTargetHostOrANodeThatHasOneToo()
    {
        var peer = $"{s_named[0]} +client";
        Expect(PeerRole.Caller, s_named[0], peer, s_settings[..2]);
        Expect(PeerRole.Member, s_named[0], peer, s_byName);
        Expect(PeerRole.Member, $"{s_named[1]} +client", peer, s_settings[1..]);
    }

    [Theory]
    [InlineData("CN=a " + Name, "CN=web web.company.example", "web.company.example", false, false)]
    [InlineData("CN=a " + Name, "CN=x *.company.example", Name, true, false)]
    [InlineData("CN=web web", "CN=x *.company.example", Name, true, true)]
    [InlineData("CN=web web", "CN=x spiffe://billing/client/x " + Name, Name, true, false)]
    [InlineData("CN=web web", "CN=x spiffe://billing/member/x", Name, true, true)]
    public void Worker_NeedsTheNameOfMembersWhateverTheClientAsksFor(string own, string peer, string dialed, bool isReported, bool isMember)
    {
        var verdict = CreateRules(own, s_byName[0]).Identify(new(Get(peer, isOwn: false).Certificate, [], dialed, null), default, isReported);
        Assert.Equal(isMember ? PeerRole.Member : PeerRole.Caller, verdict.Role);
    }

    [Fact]
    public void CallersAuthority_IsNotRecommendedForMembers()
    {
        var verdict = CreateRules(s_named[0], s_settings[1])
            .Identify(new(Get(s_named[0], isOwn: false).Certificate, [], null, null), new PeerTrust("Trust this authority", IsOfCallers: true));
        Assert.Equal((PeerRole.Caller, false), (verdict.Role, verdict.Reason.Contains("Trust this", StringComparison.Ordinal)));
    }

    private static TlsIdentity Get(string shape, bool isOwn) => s_certificates.GetOrAdd((shape, isOwn), static k => CertificateShape.Issue(k.Shape, issuer: null));

    private static MemberRules CreateRules(string own, RpcNetClusterCertificateOptions options) => new("rpcnet", options, [Get(own, isOwn: true).Certificate], last: null);

    private static void Expect(PeerRole role, string own, string peer, RpcNetClusterCertificateOptions[] settings)
    {
        foreach (var (options, rules, dialed) in from o in settings let rules = CreateRules(own, o) from dialed in s_dialed select (o, rules, dialed))
        {
            var verdict = rules.Identify(new(Get(peer, isOwn: false).Certificate, [], dialed, null), default);
            var hasAdvice = verdict.Reason.Contains("RpcNet:", StringComparison.Ordinal) || verdict.Reason.Contains("rpcnet certs", StringComparison.Ordinal);
            if (verdict.Role != role || (role == PeerRole.Caller && !hasAdvice))
            {
                Assert.Fail($"'{own}' with ({options.TargetHost}, {options.TrustedCaPath}) takes '{peer}' for {verdict}");
            }
        }
    }
}
