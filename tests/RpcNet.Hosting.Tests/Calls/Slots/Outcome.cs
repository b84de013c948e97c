namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>How and when a call ended for its caller.</summary>
internal sealed record Outcome(Arrival Call, double EndedAt, Exception? Error)
{
    public bool IsAnswered => Error is null;

    public RpcFaultException? Fault => Error as RpcFaultException;

    public double Duration => EndedAt - Call.At;

    public static void AssertAnswered(IReadOnlyCollection<Outcome> outcomes)
    {
        var failed = outcomes.Where(static o => !o.IsAnswered).ToList();
        Farm.Report($"{failed.Count} of {outcomes.Count} calls failed");
        if (failed is [var first, ..])
        {
            Assert.Fail($"{failed.Count} calls failed. The first: {first.Call.Job}, {first.Error!.Message}");
        }
    }
}
