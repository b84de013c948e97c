namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>What callers and the operator saw of a workload. The results have the order of the requests.</summary>
internal sealed record Run(Run.Result[] Results, OverloadEvents.Entry[] Events)
{
    public int Answers => Results.Count(static r => r.IsAnswered);

    /// <summary>The seconds of work that callers got from the dependency.</summary>
    public double UsefulWork => Results.Where(static r => r.IsAnswered && !r.Request.IsCacheHit).Sum(static r => r.Request.Work);

    public override string ToString() =>
        $"{Answers} of {Results.Length} answered, {Results.Count(static r => r.IsRefused)} refused"
        + string.Concat(Events.Select(static e => $"\n  {e.At:F2} s [{e.Id}] {e.Text}"));

    /// <summary>How a call ended. Wait is the seconds until its handler started, or else until it failed.</summary>
    public sealed record Result(Request Request, double Wait, RpcStatusCode? Failure)
    {
        public bool IsAnswered => Failure is null;

        public bool IsRefused => Failure == RpcStatusCode.ResourceExhausted;
    }
}
