namespace RpcNet.SmallContainer;

/// <summary>How long a receiver waits: for a time of its own, and then until the end of a stall that has begun.</summary>
public sealed record Pause(TimeSpan Each, DateTime StallFrom, DateTime StallUntil)
{
    public static Pause None { get; } = new(TimeSpan.Zero, default, default);

    public static Task UntilAsync(DateTime time) => Task.Delay(TimeSpan.FromTicks(Math.Max(0, (time - DateTime.UtcNow).Ticks)));

    public async Task WaitAsync()
    {
        await Task.Delay(Each);
        if (DateTime.UtcNow >= StallFrom)
        {
            await UntilAsync(StallUntil);
        }
    }
}
