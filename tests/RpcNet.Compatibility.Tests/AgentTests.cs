using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>The formats that 0.4 added: agents' certificates, tickets and tables of names.</summary>
public sealed class AgentTests(Versions versions)
{
    [Theory]
    [InlineData("0.4", true)]
    [InlineData("0.4", false)]
    public async Task Jobs_ForAnAgentWithTheReleasesCertificate_RunInTurnAndArriveWhole(string release, bool releaseCalls)
    {
        var released = versions[release].Released;
        var member = releaseCalls ? released : versions.Rebuilt;
        var agent = releaseCalls ? versions.Rebuilt : released;
        var folder = released.CreateFolder();
        await released.RunAsync("agent-files", folder);

        var facts = await Task.WhenAll(member.RunAsync("agent-caller", folder), agent.RunAsync("agent", folder));

        Assert.Equal(["5"], facts[0]["whole answers"]);
        Assert.Equal(["5"], facts[1]["runs"]);
    }
}
