using RpcNet.Memory;

namespace RpcNet;

/// <summary>Kestrel reads ahead on each connection before a door can refuse its request. A few hundred uploads fill a small heap.</summary>
internal static class ReadAhead
{
    private const long KestrelDefault = 1 << 20;

    /// <summary>One TLS record. The socket's own buffer keeps the sender busy.</summary>
    private const long SmallBytes = 16 << 10;

    /// <summary>The default budget of a 512 MiB container.</summary>
    private const long SmallBudget = 96 << 20;

    /// <summary>Returns the value for Kestrel's MaxReadBufferSize. A size that the application has chosen stays.</summary>
    public static long? Limit(long? configured) =>
        configured == KestrelDefault && MemoryBudget.Process.Limit <= SmallBudget ? SmallBytes : configured;
}
