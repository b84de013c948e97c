using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>A planned call. Times are seconds.</summary>
/// <param name="At">When the call starts.</param>
/// <param name="Work">How long the handler needs if nothing slows it down.</param>
/// <param name="Kind">Which method to call.</param>
/// <param name="Cancels">Whether the caller gives up by cancelling, and sends no deadline.</param>
internal sealed record Request(double At, double Work, JobKind Kind = JobKind.Write, bool Cancels = false)
{
    public const double UsualTimeout = 2;

    public double Timeout { get; init; } = UsualTimeout;

    /// <summary>Whether the handler answers without its dependency.</summary>
    public bool IsCacheHit { get; init; }

    /// <summary>How long a response stream stays open after its first item.</summary>
    public double StreamLength { get; init; }

    /// <summary>Repeats the call at fixed intervals.</summary>
    public List<Request> Repeat(double rate, double until) =>
        [.. Enumerable.Range(0, (int)((until - At) * rate)).Select(i => this with { At = At + (i / rate) })];

    /// <summary>Repeats the call as a Poisson process.</summary>
    public List<Request> Scatter(double rate, double until, Random random, double cacheHits = 0)
    {
        List<Request> requests = [];
        for (var at = At; at < until; at -= Math.Log(1 - random.NextDouble()) / rate)
        {
            var isHit = random.NextDouble() < cacheHits;
            requests.Add(this with { At = at, IsCacheHit = isHit, Work = isHit ? 0 : Work });
        }

        return requests;
    }
}
