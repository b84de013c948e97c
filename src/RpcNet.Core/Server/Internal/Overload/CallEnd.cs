namespace RpcNet.Server.Internal;

/// <summary>How a call has ended, for overload control. Times are seconds since the call arrived.</summary>
/// <param name="Latency">When the server was done with the call.</param>
/// <param name="Crowd">The method's calls in flight when it arrived, including itself.</param>
/// <param name="Timeout">Its deadline; infinite for none.</param>
internal readonly record struct CallEnd(double Latency, int Crowd, double Timeout)
{
    /// <summary>When the caller gave up, by a deadline or in any other way; null if it waited to the end.</summary>
    public double? GaveUp { get; init; }

    /// <summary>When the call got a thread.</summary>
    public double Queued { get; init; }

    /// <summary>Whether the caller got a result. An error says nothing about how long the work takes.</summary>
    public bool IsAnswered { get; init; }
}
