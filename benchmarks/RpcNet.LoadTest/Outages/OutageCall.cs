namespace RpcNet.LoadTest.Outages;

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
internal sealed record OutageCall(CallKind Kind, long Due, long Ended, int Server, string? Failure);
