using System.Runtime.CompilerServices;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Decides which stream's bytes go into the next packet. Streams add themselves when they have something to send, and urgent ones go
/// first; <see cref="PacketSender"/> asks for packets. It owns the queues and the count of bytes in flight. I/O thread only.
/// </summary>
internal sealed unsafe class SendScheduler(EndpointLoop loop, NativeConnection native)
{
    // A stream lets the next one send after this many bytes.
    private const int Burst = 16 * 1024;

    // Urgent streams let the others send after this many bytes.
    private const int UrgentBurst = 64 * 1024;

    // Bytes in flight delay whatever is sent after them, if not on the path then in the peer's socket. Three segmented sends keep both
    // ends busy on a path of 100 µs. Longer paths get proportionally more, and from a millisecond on there is no limit. Nor is
    // there one when no urgent stream has sent for a while.
    private const long BulkPerRtt = 192 * 1024;
    private const ulong CappedRtt = 100_000;
    private const ulong UncappedRtt = 1_000_000;
    private const ulong UrgentMemory = 20_000_000;

    // What all streams together may buffer beyond their own buffers.
    private const long MaxLent = 16 << 20;

    private readonly Queue<Stream> _bulkQueue = new();
    private readonly Queue<Stream> _urgentQueue = new();

    // Streams that wait until the peer allows more data on the connection, or until less is in flight. A stream whose writer continues
    // meanwhile is queued again.
    private readonly HashSet<Stream> _blocked = [];
    private readonly HashSet<Stream> _capped = [];
    private long _bulkInFlight;
    private long _bulkCap = long.MaxValue;
    private ulong _urgentUntil;
    private int _urgentBurst;
    private long _lent;

    /// <summary>Whether a stream is queued to send.</summary>
    public bool HasQueued => _bulkQueue.Count + _urgentQueue.Count > 0;

    /// <summary>Streams that wait for the connection's window or for less data in flight.</summary>
    public int WaitingStreams => _blocked.Count + _capped.Count;

    /// <summary>The stream has something to send.</summary>
    public void Enqueue(Stream stream)
    {
        if (!stream.SendQueued)
        {
            stream.SendQueued = true;
            stream.Burst = 0;
            if (stream.IsUrgent)
            {
                _urgentUntil = loop.Now + UrgentMemory;
                _urgentQueue.Enqueue(stream);
            }
            else
            {
                _bulkQueue.Enqueue(stream);
            }
        }
    }

    /// <summary>Counts bytes of streams that are not urgent: positive when sent, negative when acknowledged or given up.</summary>
    public void AddInFlight(int bytes) => _bulkInFlight += bytes;

    /// <summary>Lends buffer space to a stream whose writer waits, because more data is in flight on a long path than its own buffer holds.</summary>
    /// <returns>The number of bytes.</returns>
    public int Lend(long wanted)
    {
        var bytes = (int)Math.Clamp(Math.Min(2 * (long)native.Info.Cwnd, MaxLent) - _lent, 0, wanted);
        _lent += bytes;
        return bytes;
    }

    /// <summary>A stream doesn't need any more what was lent to it.</summary>
    public void TakeBack(int bytes) => _lent -= bytes;

    /// <summary>Queues the waiting streams that may send again. Called before packets are written.</summary>
    public void ResumeWaiting()
    {
        if (_blocked.Count > 0 && NgApi.GetMaxDataLeft(native.Handle) > 0)
        {
            Resume(_blocked);
        }

        if (_bulkQueue.Count > 0 || _capped.Count > 0)
        {
            UpdateBulkCap();
            if (_capped.Count > 0 && _bulkInFlight < _bulkCap)
            {
                Resume(_capped);
            }
        }
    }

    /// <summary>Forgets all streams, when the connection is freed.</summary>
    public void Clear()
    {
        _bulkQueue.Clear();
        _urgentQueue.Clear();
        _capped.Clear();
        _blocked.Clear();
    }

    /// <summary>Writes one packet with data of as many streams as fit.</summary>
    /// <returns>The packet's length; 0 when nothing may be sent now; a negative error of libngtcp2.</returns>
    // The vectors are not cleared: that uses vector registers wider than those of libngtcp2 and GnuTLS, and the processor stalls at the
    // transition between the two.
    [SkipLocalsInit]
    public nint WritePacket(NgPath* path, NgPacketInfo* info, byte* dest, int capacity)
    {
        var vectors = stackalloc NgVec[SendBuffer.MaxVectors];
        while (true)
        {
            var queue = NextQueue();
            if (!queue.TryPeek(out var stream))
            {
                return NgApi.WriteStream(
                    native.Handle, path, NgApi.PacketInfoVersion, info, dest, (nuint)capacity, null, 0, -1, null, 0, native.Clock.Now);
            }

            if (!stream.IsUrgent && _bulkInFlight >= _bulkCap)
            {
                Dequeue(queue);
                _capped.Add(stream);
                continue;
            }

            var count = stream.Gather(new Span<NgVec>(vectors, SendBuffer.MaxVectors), capacity, out var gathered, out var fin);
            if (count == 0 && !fin)
            {
                Dequeue(queue);
                continue;
            }

            var flags = (fin ? NgApi.WriteFlagFin : 0) | (_bulkQueue.Count + _urgentQueue.Count > 1 ? NgApi.WriteFlagMore : 0);
            nint accepted = -1;
            var written = NgApi.WriteStream(
                native.Handle, path, NgApi.PacketInfoVersion, info, dest, (nuint)capacity, &accepted, flags, stream.Id, vectors,
                (nuint)count, native.Clock.Now);
            if (accepted >= 0)
            {
                OnAccepted(queue, stream, (int)accepted, fin && accepted == gathered);
            }

            switch (written)
            {
                case NgError.WriteMore:
                    continue;
                case NgError.StreamDataBlocked:
                    // The stream's own window is used up. The peer's MAX_STREAM_DATA queues the stream again.
                    Dequeue(queue);
                    continue;
                case 0 when count > 0 && NgApi.GetMaxDataLeft(native.Handle) == 0:
                    // The connection's window is used up. A stream that only ends doesn't need it.
                    Dequeue(queue);
                    _blocked.Add(stream);
                    continue;
                case NgError.StreamShutWrite or NgError.StreamNotFound:
                    Dequeue(queue);
                    continue;
                default:
                    return written;
            }
        }
    }

    private void OnAccepted(Queue<Stream> queue, Stream stream, int bytes, bool fin)
    {
        var unsent = stream.OnSent(bytes, fin);
        _urgentBurst = queue == _urgentQueue ? _urgentBurst + bytes : 0;
        if (!unsent)
        {
            Dequeue(queue);
        }
        else if (stream.Burst >= Burst && queue.Count > 1)
        {
            Dequeue(queue);
            Enqueue(stream);
        }
    }

    private void UpdateBulkCap()
    {
        var info = native.Info;
        _bulkCap = info.MinRtt >= UncappedRtt || loop.Now >= _urgentUntil
            ? long.MaxValue
            : (long)(BulkPerRtt * Math.Max(info.MinRtt, CappedRtt) / CappedRtt);
    }

    private void Resume(HashSet<Stream> waiting)
    {
        foreach (var stream in waiting)
        {
            Enqueue(stream);
        }

        waiting.Clear();
    }

    private Queue<Stream> NextQueue() =>
        _urgentQueue.Count > 0 && (_urgentBurst < UrgentBurst || _bulkQueue.Count == 0) ? _urgentQueue : _bulkQueue;

    private static void Dequeue(Queue<Stream> queue) => queue.Dequeue().SendQueued = false;
}
