using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>Counts and reports the frames that a connection receives for calls that have already ended. Thread-safe.</summary>
internal sealed class LateFrameCounter(ILogger logger)
{
    private long _count;

    public long Count => Interlocked.Read(ref _count);

    public void Add()
    {
        Interlocked.Increment(ref _count);
        RpcTelemetry.LateFrame(logger);
    }
}
