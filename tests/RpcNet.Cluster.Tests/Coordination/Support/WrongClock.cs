using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>A node's clock, whose time of day is wrong from the start.</summary>
internal sealed class WrongClock(TimeProvider clock, int seconds) : TimeProvider
{
    public override long TimestampFrequency => clock.TimestampFrequency;

    public static void Use(IServiceCollection services, int seconds) => services.AddSingleton<TimeProvider>(
        new WrongClock((TimeProvider)services.Last(static d => d.ServiceType == typeof(TimeProvider)).ImplementationInstance!, seconds));

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow().AddSeconds(seconds);

    public override long GetTimestamp() => clock.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clock.CreateTimer(callback, state, dueTime, period);
}
