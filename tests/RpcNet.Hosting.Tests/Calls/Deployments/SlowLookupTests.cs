namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>The system's resolver repeats a lost query after 5 s, and a first call waits for that.</summary>
[Tier(Tier.CI)]
public sealed class SlowLookupTests
{
    public static TheoryData<string> Targets { get; } =
        new("jobs.example:61000", "service:jobs", "director:front.example:61000?tier=jobs");

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task FirstCall_WhoseQueryIsLost_IsAnswered(string target)
    {
        await using var d = await Deployment.StartAsync(1);
        d.Front.Transport.LookupDelay = token => Task.Delay(TimeSpan.FromSeconds(5.1), d.Cluster.Time, token);
        var client = d.Channel(target).CreateClient<IJobs>();

        Assert.Equal(d.Workers[0].Name, await d.RunAsync(() => client.RunAsync(new Job())));
    }

    [Theory]
    [MemberData(nameof(Targets))]
    public async Task FirstCall_WhoseLookupNeverEnds_IsUnavailable(string target)
    {
        await using var d = await Deployment.StartAsync(1);
        d.Front.Transport.LookupDelay = static token => Task.Delay(Timeout.Infinite, token);
        var client = d.Channel(target).CreateClient<IJobs>().WithTimeout(TimeSpan.FromSeconds(30));

        Assert.Equal(RpcStatusCode.Unavailable, (await d.FaultAsync(() => client.RunAsync(new Job()))).Status);
    }

    [Fact]
    public async Task FirstCall_ToADirectorAtAWrongAddress_DoesNotWaitForALongConnectTimeout()
    {
        await using var d = await Deployment.StartAsync(0);
        d.Front.Transport.ConnectDelay = static token => Task.Delay(Timeout.Infinite, token);
        var channel = d.Channel("director:10.99.0.1:61000", static o => o.ConnectTimeout = TimeSpan.FromSeconds(30));
        var client = channel.CreateClient<IJobs>().WithTimeout(TimeSpan.FromSeconds(5.1));

        Assert.Equal(RpcStatusCode.Unavailable, (await d.FaultAsync(() => client.RunAsync(new Job()))).Status);
    }

    [Theory]
    [InlineData("missing.example:61000", 0.1)]
    [InlineData("director:missing.example:61000", 0.1)]
    [InlineData("10.99.0.1:61000", 5.1)]
    [InlineData("director:10.99.0.1:61000", 5.1)]
    [InlineData("jobs.example:61000", 5.1)]
    [InlineData("service:jobs", 5.1)]
    [InlineData("director:front.example:61000", 5.1)]
    public async Task FirstCall_ToAWrongAddress_FailsEarly(string target, double seconds)
    {
        await using var d = await Deployment.StartAsync(1);
        d.Front.Transport.ConnectDelay = static token => Task.Delay(Timeout.Infinite, token);
        var client = d.Channel(target).CreateClient<IJobs>().WithTimeout(TimeSpan.FromSeconds(seconds));

        Assert.Equal(RpcStatusCode.Unavailable, (await d.FaultAsync(() => client.RunAsync(new Job()))).Status);
    }
}
