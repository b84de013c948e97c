namespace RpcNet.Transports.Liveness;

/// <summary>What came of a question to a peer that sends nothing on its connection.</summary>
internal enum ProbeResult
{
    /// <summary>Nothing came back: the peer's machine can't be reached.</summary>
    Nothing,

    /// <summary>The peer's kernel has the question, and the process hasn't answered: it's paused.</summary>
    Acknowledged,

    /// <summary>The process runs. If it stays silent, the connection's path is broken.</summary>
    Answered,

    /// <summary>The process has ended, or has given up the connection.</summary>
    Gone,
}

/// <summary>Finds out why a peer is silent. Its members are called on I/O threads: they neither block nor throw.</summary>
internal interface IPeerProbe
{
    /// <summary>Whether a proxy acknowledges in place of the peer's kernel.</summary>
    bool IsProxied { get; }

    void Ask();

    /// <param name="sinceAsked">The time since the last <see cref="Ask"/>.</param>
    ProbeResult GetResult(TimeSpan sinceAsked);
}
