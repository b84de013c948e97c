using System.Globalization;
using RpcNet.Client.Internal;

namespace RpcNet.AI.Failures;

/// <summary>Decides at the caller what a call does after a worker's model has failed.</summary>
/// <remarks>
/// Leaving such a worker costs no retry budget, just as leaving a lost one: when a model's server dies, all of its calls need another worker at once.
/// </remarks>
internal sealed class ModelRetries : IRetryAdvisor
{
    private const string RemedyKey = "model-remedy";

    /// <summary>In seconds, as in HTTP.</summary>
    private const string PauseKey = "retry-after";

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    public static ModelRetries Instance { get; } = new();

    /// <summary>Returns the trailers with which a worker tells the caller what can help.</summary>
    public static RpcMetadata Trailers(Remedy remedy, TimeSpan? pause)
    {
        var trailers = new RpcMetadata();
        if (remedy != Remedy.None)
        {
            trailers.Add(RemedyKey, remedy.ToString());
            if (pause is { TotalSeconds: var seconds })
            {
                trailers.Add(PauseKey, Math.Ceiling(seconds).ToString(CultureInfo.InvariantCulture));
            }
        }

        return trailers;
    }

    public bool IsCommitted => false;

    public bool TakeProgress() => false;

    public RetryDecision Decide(RpcFaultException fault, in RetryState call, TimeSpan? remaining)
    {
        const string Reason = "the worker's model has failed";
        if (call.IsCommitted || !Enum.TryParse<Remedy>(fault.Trailers[RemedyKey], out var remedy))
        {
            return RetryPolicy.Decide(fault, call);
        }

        var pause = ushort.TryParse(fault.Trailers[PauseKey], CultureInfo.InvariantCulture, out var seconds) ? TimeSpan.FromSeconds(seconds) : TimeSpan.Zero;
        var mayReturn = remedy != Remedy.OtherWorker && pause <= LongestPause && !(pause >= remaining);
        var cost = call.HasOtherServer ? (remedy == Remedy.Elsewhere ? RetryCost.None : RetryCost.Attempt)
            : pause > TimeSpan.Zero || !mayReturn ? RetryCost.Attempt
            : RetryCost.Budget;
        return RetryPolicy.Limit(new RetryDecision(mayReturn ? RetryAction.Wait : RetryAction.OtherServer, cost, Reason) { Pause = pause }, call);
    }
}
