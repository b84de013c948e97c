using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

internal enum CallKind
{
    Read,
    Write,
    Long,
    Stream,
}

/// <summary>How a call went. The times are timestamps of Stopwatch, which all processes of a machine share.</summary>
/// <param name="Kind">The method.</param>
/// <param name="Due">When the call was due.</param>
/// <param name="Ended">When it succeeded or failed.</param>
/// <param name="Server">The number of the server that answered; -1 for a stream or a failure.</param>
/// <param name="Failure">The exception's message; null if the call succeeded.</param>
internal sealed record OutageCall(CallKind Kind, long Due, long Ended, int Server, string? Failure)
{
    private static long _lastId;

    /// <summary>Returns a positive id that no other call of this process has.</summary>
    public static long NextId() => Interlocked.Increment(ref _lastId);

    /// <summary>Makes a call, and records its answer or its failure.</summary>
    public static async Task<OutageCall> MakeAsync(CallKind kind, long due, Func<Task<int>> call)
    {
        try
        {
            var server = await call();
            return new(kind, due, Stopwatch.GetTimestamp(), server, Failure: null);
        }
        catch (Exception e)
        {
            return new(kind, due, Stopwatch.GetTimestamp(), Server: -1, e.Message);
        }
    }
}
