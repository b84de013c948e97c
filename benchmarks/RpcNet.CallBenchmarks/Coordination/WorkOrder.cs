using RpcNet.CallBenchmarks.Patterns;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>What the coordinator asks of a client: one window of work.</summary>
internal sealed record WorkOrder
{
    public required WorkKind Kind { get; init; }

    public required int PayloadBytes { get; init; }

    public required int Concurrency { get; init; }

    public Pattern Pattern { get; init; }

    public int OrderLines { get; init; }

    /// <summary>The steps that the handler computes for each call.</summary>
    public int Steps { get; init; }

    /// <summary>The rate at which calls are due; 0 for as fast as they're answered.</summary>
    public int CallsPerSecond { get; init; }

    /// <summary>The latency above which a call counts as late.</summary>
    public double LateMs { get; init; }

    /// <summary>Time under load before the measured window.</summary>
    public double RampSeconds { get; init; } = 0.3;

    /// <summary>The measured window.</summary>
    public required double Seconds { get; init; }

    /// <summary>The rate of a stream that is held back; 0 holds nothing back.</summary>
    public long StreamBytesPerSecond { get; init; }
}
