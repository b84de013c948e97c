namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A way to configure grpc for many calls at once. Which one is best depends on the number of calls, so all are measured.</summary>
/// <param name="Name">The name in results and on the command line.</param>
/// <param name="MaxStreams">Calls at once on a connection.</param>
/// <param name="HasSeveralConnections">Whether the client opens another connection when all streams of one are in use.</param>
internal sealed record GrpcConfiguration(string Name, int MaxStreams, bool HasSeveralConnections)
{
    public static IReadOnlyList<GrpcConfiguration> All { get; } =
    [
        // The defaults of Kestrel and SocketsHttpHandler.
        new("HTTP/2", 100, false),

        // What grpc-dotnet's documentation recommends for many calls at once.
        new("HTTP/2-connections", 100, true),
        new("HTTP/2-1024-streams", 1024, false),
        new("HTTP/2-limiter", 1024, false) { HasLimiter = true },
    ];

    /// <summary>Whether ASP.NET Core's concurrency limiter is on, tuned for the overload scenario.</summary>
    public bool HasLimiter { get; init; }
}
