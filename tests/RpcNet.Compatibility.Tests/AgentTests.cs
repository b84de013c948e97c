using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>Agents' certificates, tables of names, and waiting for a slot.</summary>
public sealed class AgentTests(Versions versions)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Jobs_BetweenTheReleaseAndTheWorkingTree_RunInTurnAndArriveWhole(bool releaseCalls)
    {
        var (member, agent) = await versions.GetPairAsync(releaseCalls);

        await RunJobsAsync("agents-edc9778", member, agent);
    }

    [Theory]
    [InlineData("agents-7820d0f")]
    [InlineData("agents-edc9778")]
    public Task Agent_WithAStoredCertificate_GetsItsJobs(string fixture) =>
        RunJobsAsync(fixture, versions.Rebuilt, versions.Rebuilt);

    private static async Task RunJobsAsync(string certificates, Installation member, Installation agent)
    {
        var folder = await Fixtures.CopyCertificatesAsync(certificates, member);

        var facts = await Task.WhenAll(member.RunAsync("agent-caller", folder), agent.RunAsync("agent", folder));

        Assert.Equal(["5"], facts[0]["whole answers"]);
        Assert.Equal(["5"], facts[1]["runs"]);
    }
}
