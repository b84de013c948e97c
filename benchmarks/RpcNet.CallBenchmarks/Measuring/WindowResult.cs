namespace RpcNet.CallBenchmarks.Measuring;

/// <summary>What a client reports of one window.</summary>
internal sealed record WindowResult
{
    public required double Seconds { get; init; }

    /// <summary>Calls completed within the window.</summary>
    public required long Calls { get; init; }

    /// <summary>Stream messages within the window.</summary>
    public required long Items { get; init; }

    public required double P50Us { get; init; }

    public required double P90Us { get; init; }

    public required double LatePercent { get; init; }

    public required double P99Us { get; init; }

    public required double P999Us { get; init; }

    public required long Errors { get; init; }

    public string? FirstError { get; init; }

    public OverloadResult? Overload { get; init; }

    public required ProcessReading Before { get; init; }

    public required ProcessReading After { get; init; }

    /// <summary>A window that reaches from the start of the process to the end of its first call.</summary>
    public static WindowResult OfOneCall(TimeSpan elapsed, ProcessReading used) => new()
    {
        Seconds = elapsed.TotalSeconds,
        Calls = 1,
        Items = 0,
        P50Us = elapsed.TotalMicroseconds,
        P90Us = 0,
        LatePercent = 0,
        P99Us = 0,
        P999Us = 0,
        Errors = 0,
        Before = ProcessReading.Zero,
        After = used,
    };
}
