namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>A common way to use a server. Its processes are ordinary applications, with default settings and mutual TLS.</summary>
internal enum Pattern
{
    None,

    /// <summary>A duplex stream that sends one small message at a time, and waits for its echo.</summary>
    PingPong,

    /// <summary>Calls whose answer is a stream of a few small items.</summary>
    ShortStreams,

    /// <summary>A stream whose items come one by one, like a model's tokens. The latency is that of an item's way.</summary>
    Tokens,

    Pages,

    /// <summary>Calls whose handler throws NotFound.</summary>
    Faults,

    /// <summary>A server and a client start, and make one call.</summary>
    Start,

    /// <summary>Channels that have made one call each, and then do nothing.</summary>
    Quiet,

    /// <summary>A stream of small items at full speed.</summary>
    FullStream,

    /// <summary>Calls whose handler awaits a timer.</summary>
    Waiting,

    Download,
}
