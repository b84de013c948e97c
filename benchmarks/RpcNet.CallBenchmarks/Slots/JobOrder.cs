using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Slots;

/// <summary>What limits the jobs that run at a time.</summary>
internal enum JobLimit
{
    Slots,
    SlotsWithKeys,
    ClientSemaphore,
    HandlerSemaphore,
}

/// <summary>The calls that the client keeps in flight, and the length of their jobs.</summary>
internal sealed record JobOrder(JobLimit Limit, int Calls, int Milliseconds);

/// <summary>What the client has used up to now, and all workers together.</summary>
internal sealed record JobReading(ProcessReading Client, ProcessReading Workers);

/// <summary>How many calls ended in a time.</summary>
internal sealed record JobResult(double Seconds, long Answered, long Failed, string? FirstError)
{
    public double Rate => Answered / Seconds;
}
