namespace RpcNet.Transports;

/// <summary>A connection whose streams are delivered independently of each other, and whose engine counts lost packets.</summary>
internal interface IMeasuredPath
{
    /// <summary>Returns the last known values without waiting, or the default if there are none. Any thread.</summary>
    PathMeasurement MeasurePath();
}

/// <summary>What a connection has seen of its path.</summary>
/// <param name="RoundTrip">The shortest round trip.</param>
/// <param name="PacketsLost">How many of this side's packets were lost since the start.</param>
internal readonly record struct PathMeasurement(TimeSpan RoundTrip, long PacketsLost);
