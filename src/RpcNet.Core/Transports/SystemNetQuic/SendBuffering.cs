using System.Runtime.Versioning;
using RpcNet.Memory;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Turns a connection's send buffer in msquic off while the budget is tight and large writes are in progress.</summary>
/// <remarks>
/// That buffer has no limit: it grows with the data in flight, to more than 10 MiB for a peer that is short of processor
/// time. Without it, a write ends when the peer has acknowledged it, so each stream holds one write, which the budget
/// counts. A connection with only small writes keeps the buffer, because each of them would wait a round trip for the last.
/// </remarks>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class SendBuffering(MsQuicParameters parameters, MemoryBudget budget)
{
    private readonly Lock _gate = new();
    private int _largeWrites;
    private volatile bool _isOff;

    private bool ShouldBeOff => Volatile.Read(ref _largeWrites) > 0 && budget.IsTight;

    public void BeginWrite(int bytes) => Count(bytes, 1);

    public void EndWrite(int bytes) => Count(bytes, -1);

    /// <summary>Call it before msquic gets data. A change waits for msquic's worker thread.</summary>
    public void Update()
    {
        if (_isOff == ShouldBeOff)
        {
            return;
        }

        lock (_gate)
        {
            _isOff = ShouldBeOff;
            parameters.SetSendBuffering(!_isOff);
        }
    }

    private void Count(int bytes, int change)
    {
        if (bytes >= MemoryBudget.TightBufferBytes)
        {
            Interlocked.Add(ref _largeWrites, change);
        }
    }
}
