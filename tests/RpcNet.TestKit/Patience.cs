namespace RpcNet.TestKit;

/// <summary>How long <see cref="Eventually"/> waits, and how often it checks.</summary>
public sealed record Patience
{
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Measures the limit. The interval is always real time.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
