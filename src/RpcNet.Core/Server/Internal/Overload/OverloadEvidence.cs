namespace RpcNet.Server.Internal;

/// <summary>What a <see cref="FailureWindow"/> shows so far. Rates are calls per second.</summary>
/// <remarks>Cheap calls are answered in any case, so they're in no rate but their own.</remarks>
internal sealed record OverloadEvidence
{
    public required TimeSpan Length { get; init; }

    /// <summary>The time after which callers give up.</summary>
    public required TimeSpan Patience { get; init; }

    /// <summary>The timeout that those callers have stated.</summary>
    public required TimeSpan Timeout { get; init; }

    public required double Arrivals { get; init; }

    public required double Answers { get; init; }

    public required double CheapAnswers { get; init; }

    /// <summary>The answers before callers began to give up; 0 if there were none.</summary>
    public required double Capacity { get; init; }

    /// <summary>Whether handlers go on long after their caller has left.</summary>
    public required bool RunsAbandonedCalls { get; init; }

    /// <summary>Whether the method was well until this window, and no trial has lately failed.</summary>
    public required bool IsFirst { get; init; }

    /// <summary>Whether the window ends here.</summary>
    public required bool IsComplete { get; init; }

    public double AllArrivals => Arrivals + CheapAnswers;

    public double AllAnswers => Answers + CheapAnswers;
}
