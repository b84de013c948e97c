namespace RpcNet.Balancing;

internal enum HealthAction
{
    /// <summary>The endpoint gets its share of the calls.</summary>
    Use,

    /// <summary>The endpoint gets few calls of one method. See <see cref="CallLimit"/>.</summary>
    Limit,

    /// <summary>The endpoint is ejected. If it returns, or the ejection is refused, it's limited.</summary>
    Avoid,
}

/// <summary>The answer of <see cref="HealthPolicy"/>.</summary>
/// <param name="Reason">Why, as the end of a sentence about the endpoint.</param>
internal readonly record struct Verdict(HealthAction Action, string Reason)
{
    /// <summary>With <see cref="HealthAction.Avoid"/>: the kind of reason.</summary>
    public EjectionCause Cause { get; init; }

    /// <summary>How long calls skip the endpoint. A round has one call for each endpoint.</summary>
    public double Rounds { get; init; }

    /// <summary>How long calls skip the endpoint even if they must then wait for a slot.</summary>
    public double FirmRounds { get; init; }
}
