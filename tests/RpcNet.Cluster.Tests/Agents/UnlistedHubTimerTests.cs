using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster.Agents;

namespace RpcNet.Cluster.Tests.Agents;

public sealed class UnlistedHubTimerTests
{
    /// <param name="phases">Ten seconds each: "l" is listed, "u" is unlisted and answering, and "s" is unlisted and silent.</param>
    [Theory]
    [InlineData("llll", false)]
    [InlineData("uu", false)]
    [InlineData("uuu", true)]
    [InlineData("uuluu", false)]
    [InlineData("ussssssu", false)]
    [InlineData("ususu", true)]
    public void Hub_IsDropped_AfterItHasAnsweredUnlistedForThirtySeconds(string phases, bool isDropped)
    {
        var time = new FakeTimeProvider();
        using var timer = new UnlistedHubTimer(time);

        foreach (var phase in phases)
        {
            timer.SetListed(phase == 'l');
            timer.IsSilent = () => phase == 's';
            time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(isDropped, timer.Dropped.IsCancellationRequested);
    }
}
