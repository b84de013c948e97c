namespace RpcNet.Cluster.Tests.Membership;

public class ClusterOptionsTests
{
    public static TheoryData<string, Action<ClusterOptions>> Bad => new()
    {
        { "RpcNet:Cluster:Seeds:1 = 'no port': must be \"host:port\"", o => o.Seeds = ["ok:1", "no port"] },
        { "RpcNet:Cluster:NodeId = 'has space': must be 1 to 64 printable", o => o.NodeId = "has space" },
        { "RpcNet:Cluster:ClusterName = '': must have 1 to 64", o => o.ClusterName = "" },
        { "RpcNet:Cluster:AdvertiseAddress = 'host:x': must be \"host:port\"", o => o.AdvertiseAddress = "host:x" },
        { "RpcNet:Cluster:Tags: take 606 bytes and may take 512.", o => o.Tags["x"] = new string('y', 600) },
        { "RpcNet:Cluster:Profile = '9': must be Local, Lan or Wan.", o => o.Profile = (ClusterProfile)9 },
        { "RpcNet:Cluster:Quorum = '9': must be Majority, Static or None.", o => o.Quorum = (QuorumRule)9 },
        { "RpcNet:Cluster:StaticQuorum = '0': must be from 1 to 1000000.", o => o.StaticQuorum = 0 },
        { "RpcNet:Cluster:DeadMemberRetention = '00:00:01': must be from 00:01:00 to 30.00:00:00.", o => o.DeadMemberRetention = TimeSpan.FromSeconds(1) },
    };

    [Fact]
    public void Validate_Defaults_AreValid() => Assert.Empty(new ClusterOptions().Validate());

    [Theory]
    [MemberData(nameof(Bad))]
    public void Validate_BadValue_NamesKeyValueAndRule(string message, Action<ClusterOptions> spoil)
    {
        var options = new ClusterOptions();
        spoil(options);

        Assert.StartsWith(message, Assert.Single(options.Validate()), StringComparison.Ordinal);
    }

    /// <summary>What the protocol assumes about its settings.</summary>
    [Theory]
    [InlineData(ClusterProfile.Local)]
    [InlineData(ClusterProfile.Lan)]
    [InlineData(ClusterProfile.Wan)]
    public void Profile_Settings_FitTogether(ClusterProfile profile)
    {
        var settings = new ClusterOptions { Profile = profile }.CreateProtocolSettings();

        Assert.Equal(profile, settings.Profile);
        Assert.True(settings.ProbeTimeout < settings.ProbeInterval);
        Assert.True(settings.MaxMessageBytes >= settings.MaxTagBytes + 512);
        var heartbeats = settings.Phi.Monitors / 2 * settings.ProbeInterval;
        Assert.True(settings.Quarantine.Window >= 5 * heartbeats);
        Assert.True(settings.Quarantine.MaxProbation >= settings.Quarantine.Probation);

        // When others declare a silent node failed, it already knows that it's cut off.
        Assert.True(settings.Partition.IsolationTimeout > heartbeats + settings.Phi.AcceptablePause);
    }
}
