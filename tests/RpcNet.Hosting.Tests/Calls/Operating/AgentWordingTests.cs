using System.Net;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Admin;

namespace RpcNet.Hosting.Tests.Calls.Operating;

public sealed class AgentWordingTests
{
    [Theory]
    [InlineData(365, 15, null)]
    [InlineData(365, 13, "The certificate of the agent a expires in 13 days")]
    [InlineData(1, 0.33, null)]
    [InlineData(1, 0.125, "The certificate of the agent a expires in 3 h")]
    public void Certificate_IsAProblem_WhenItsRenewalIsOverdue(double lifeInDays, double daysLeft, string? problem)
    {
        var now = DateTimeOffset.UnixEpoch;
        var term = new CertificateTerm(now.AddDays(daysLeft - lifeInDays), now.AddDays(daysLeft));
        var agent = new AgentInfo("a/1", "a", "hub", "", now, []) { CertificateExpires = term.NotAfter, RenewBy = term.RenewBy };

        var view = ClusterView.Empty.Apply(new() { Observer = "hub", Time = now, Agents = new([agent], [], Problem: null) });

        Assert.Equal(problem, AgentProblems.Describe(view).SingleOrDefault());
    }

    [Theory]
    [InlineData("203.0.113.7:0", "203.0.113.7")]
    [InlineData("[2001:db8::7]:0", "2001:db8::7")]
    [InlineData("[::ffff:203.0.113.7]:50123", "203.0.113.7:50123")]
    public void Address_ShowsOnlyAKnownPort(string address, string shown) =>
        Assert.Equal(shown, PeerAddress.Format(IPEndPoint.Parse(address)));
}
