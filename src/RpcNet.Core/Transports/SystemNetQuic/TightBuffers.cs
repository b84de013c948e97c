using System.Runtime.Versioning;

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
internal sealed class TightBuffers(MsQuicParameters parameters, TransportConnectionOptions options)
{
    private const int TightWindow = 64 << 10;
    private const int LargeWrite = 32 << 10;

    /// <summary>So many streams keep a connection busy, although each waits for its acknowledgements.</summary>
    private const int ManyWrites = 16;

    private readonly Lock _gate = new();
    private int _largeWrites;
    private volatile Limits _limits;

    [Flags]
    private enum Limits
    {
        None = 0,
        SmallWindows = 1,
        NoSendBuffer = 2,
    }

    public void BeginWrite(int bytes) => Count(bytes, 1);

    public void EndWrite(int bytes) => Count(bytes, -1);

    /// <summary>Call it before each read and write. A change waits for msquic's worker thread.</summary>
    public void Update()
    {
        if (_limits == ChooseLimits())
        {
            return;
        }

        lock (_gate)
        {
            _limits = ChooseLimits();
            parameters.SetBuffers(
                windowLimit: _limits.HasFlag(Limits.SmallWindows) ? TightWindow : NativeOptions.GetConnectionWindow(options),
                buffersWrites: !_limits.HasFlag(Limits.NoSendBuffer));
        }
    }

    private Limits ChooseLimits()
    {
        var writes = Volatile.Read(ref _largeWrites);
        if (options.Memory.IsFull())
        {
            return writes > 0 ? Limits.SmallWindows | Limits.NoSendBuffer : Limits.SmallWindows;
        }

        return options.Memory.IsTight && writes >= ManyWrites ? Limits.NoSendBuffer : Limits.None;
    }

    private void Count(int bytes, int change)
    {
        if (bytes >= LargeWrite)
        {
            Interlocked.Add(ref _largeWrites, change);
        }
    }
}
