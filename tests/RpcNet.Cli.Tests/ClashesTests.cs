using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Cli.Tests;

[Tier(Tier.CI)]
public sealed class ClashesTests
{
    /// <summary>The second subscription runs against the direction in which its connection was opened.</summary>
    [Theory(Timeout = 60_000)]
    [InlineData("Auto")]
    [TierData(Tier.Nightly, "Tcp")]
    [TierData(Tier.Nightly, "SystemNetQuic")]
    public async Task Members_WithTwoTypesOnOneTopic_ShowsAProblemThatNamesBoth(string engine)
    {
        Assert.SkipUnless(engine != "SystemNetQuic" || SystemNetQuicTransport.IsSupported, "libmsquic is missing.");
        var token = TestContext.Current.CancellationToken;
        var transport = ("Transport:Engine", engine);
        await using var a = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddClusterTopic<Billing.Changed>(), null, transport, ("Cluster:NodeId", "a"));
        await using var b = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddClusterTopic<Mail.Changed>(), null, transport, ("Cluster:NodeId", "b"), ("Cluster:Seeds:0", a.Address));
        var billing = a.Services.GetRequiredService<IClusterTopic<Billing.Changed>>();
        var mail = b.Services.GetRequiredService<IClusterTopic<Mail.Changed>>();
        await using var atA = billing.SubscribeAsync(token).GetAsyncEnumerator(token);

        await Task.WhenAll(atA.MoveNextAsync().AsTask(), mail.PublishAsync(new(2), token).AsTask());
        var output = (await Tool.RunAsync("members", "--cluster", a.Address)).Output;

        Assert.True(atA.Current.IsGap);
        Assert.Single(output.Split('\n'), static line => line.Contains("PROBLEM  The topic Changed has two types"));
        Assert.Contains($"{typeof(Mail.Changed)}", output);
        Assert.Contains($"{typeof(Billing.Changed)}", output);
    }

    public static class Billing
    {
        public sealed record Changed(int Number);
    }

    public static class Mail
    {
        public sealed record Changed(int Number);
    }
}
