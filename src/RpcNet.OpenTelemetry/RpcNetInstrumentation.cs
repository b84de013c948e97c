namespace RpcNet.OpenTelemetry;

/// <summary>The names of RpcNet's activity source and meters, for use without the OpenTelemetry SDK.</summary>
internal static class RpcNetInstrumentation
{
    /// <summary>The activity source. Each call has a span at the client and a span at the server.</summary>
    public const string ActivitySource = "RpcNet";

    /// <summary>The meter for calls, connections and lanes.</summary>
    public const string CallMeter = "RpcNet";

    /// <summary>A pattern for RpcNet's other meters, which measure the cluster and the balancing of calls.</summary>
    public const string OtherMeters = "RpcNet.*";
}
