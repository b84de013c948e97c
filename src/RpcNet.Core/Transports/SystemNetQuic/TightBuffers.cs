using System.Runtime.Versioning;
using RpcNet.Memory;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Stops the growth of a connection's buffers in msquic while memory is short. The budget can't see them.</summary>
/// <remarks>
/// <para>
/// msquic doubles a stream's receive window whenever data is read quickly, and never shrinks it. So windows get a limit.
/// </para>
/// <para>
/// The send buffer grows with the data in flight, to more than 10 MiB for a peer that is short of processor time, and can
/// only be turned off. Without it, a write ends when the peer has acknowledged it, so each stream holds one write, which
/// the budget counts. A connection with only small writes keeps the buffer, because each would wait a round trip for the last.
/// </para>
/// </remarks>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class TightBuffers(MsQuicParameters parameters, TransportConnectionOptions options, MemoryAccount connection)
{
    private const int TightWindow = 64 << 10;
    private const int LargeWrite = 32 << 10;

    /// <summary>A connection with this much counted data has many busy streams, so it's fast with small buffers too.</summary>
    private const int BusyBytes = 1 << 20;

    /// <summary>
    /// How long the windows of a busy connection stay small after a shortage. Streams don't count while they're read, so the
    /// shortage seems to be over just when their readers catch up, and all windows would double.
    /// </summary>
    public static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private int _largeWrites;
    private long _caughtUpAt;
    private volatile Level _level;

    private enum Level
    {
        Free,
        SmallWindows,
        SmallWindowsAndNoSendBuffer,
    }

    public void BeginWrite(int bytes) => Count(bytes, 1);

    public void EndWrite(int bytes) => Count(bytes, -1);

    /// <summary>Call it before each read and write. A change waits for msquic's worker thread.</summary>
    public void Update()
    {
        if (_level == ChooseLevel())
        {
            return;
        }

        lock (_gate)
        {
            _level = ChooseLevel();
            parameters.SetBuffers(
                windowLimit: _level == Level.Free ? NativeOptions.GetConnectionWindow(options) : TightWindow,
                buffersWrites: _level != Level.SmallWindowsAndNoSendBuffer);
        }
    }

    private Level ChooseLevel()
    {
        // The uncounted buffers can be several times the counted ones.
        var budget = connection.Budget;
        if (budget.Used >= budget.Limit / 4 && connection.Bytes >= BusyBytes)
        {
            Volatile.Write(ref _caughtUpAt, Timestamps.After(CatchUpTime, TimeProvider.System));
        }
        else if (!budget.IsFull())
        {
            var isCatchingUp = _level != Level.Free && TimeProvider.System.GetTimestamp() < Volatile.Read(ref _caughtUpAt);
            return isCatchingUp ? Level.SmallWindows : Level.Free;
        }

        return Volatile.Read(ref _largeWrites) > 0 ? Level.SmallWindowsAndNoSendBuffer : Level.SmallWindows;
    }

    private void Count(int bytes, int change)
    {
        if (bytes >= LargeWrite)
        {
            Interlocked.Add(ref _largeWrites, change);
        }
    }
}
