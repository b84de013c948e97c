using RpcNet.Validation;

namespace RpcNet.Client;

/// <summary>When a channel retries a call, or also sends it to a second server.</summary>
/// <remarks>
/// If a call certainly didn't run, it's sent to another server immediately. If it may have run, it's retried only if its method is
/// idempotent.
/// </remarks>
public sealed class RpcRetryOptions
{
    /// <summary>
    /// The most times a call is sent, including the first. Attempts that couldn't reach a server don't count. Set it to 1 when an outer
    /// layer retries.
    /// </summary>
    /// <value>1 … 100; default 4.</value>
    [AllowedRange(1, 100)]
    public int MaxAttempts { get; set; } = 4;

    /// <summary>
    /// Retries and hedged requests are limited to this share of the calls, after an initial ten. The limit keeps an outage from multiplying
    /// the load. Calls that leave a lost server don't count.
    /// </summary>
    /// <value>0 … 1; default 0.2.</value>
    [AllowedRange(0.0, 1.0)]
    public double Budget { get; set; } = 0.2;

    /// <summary>
    /// Hedging: if an idempotent unary call has no response after this time, it's also sent to a second server, and the first response
    /// wins. Use it for reads where the slowest responses matter.
    /// </summary>
    /// <value>1 ms … 1 h; default null: never.</value>
    [AllowedRange("00:00:00.001", "01:00:00")]
    public TimeSpan? HedgingDelay { get; set; }

    /// <summary>
    /// Derives the hedging delay from the method's recent calls: the time in which this share of them completed. If
    /// <see cref="HedgingDelay"/> is also set, it's the minimum.
    /// </summary>
    /// <value>0.5 … 0.999; default null: only <see cref="HedgingDelay"/> is used.</value>
    [AllowedRange(0.5, 0.999)]
    public double? HedgingPercentile { get; set; }

    /// <summary>
    /// Returns an error message for each invalid value, with its key in the configuration section <paramref name="section"/>.
    /// </summary>
    public IEnumerable<string> Validate(string section) => OptionRules.Check(this, section);
}
