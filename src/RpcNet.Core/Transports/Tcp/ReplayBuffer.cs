using RpcNet.Memory;

namespace RpcNet.Transports.Tcp;

/// <summary>The sent bytes that the peer hasn't acknowledged. A position counts bytes from the start of the connection.</summary>
/// <remarks>
/// At its limit it forgets the oldest bytes, which have most likely arrived. So a peer that acknowledges nothing can neither
/// hold up the writer nor fill the memory, and only loses the chance to continue. The caller synchronizes.
/// </remarks>
internal sealed class ReplayBuffer(MemoryAccount memory)
{
    /// <summary>More than Linux's largest socket buffers hold on a way with one proxy.</summary>
    public const int MaxBytes = 32 << 20;

    private ByteQueue _kept = new(memory);

    public long Sent { get; private set; }

    public long Acknowledged { get; private set; }

    private long FirstKept => Sent - _kept.Count;

    public void Add(ReadOnlySpan<byte> bytes)
    {
        Sent += bytes.Length;
        try
        {
            _kept.Append(bytes);
            Trim();
        }
        catch (OutOfMemoryException)
        {
            _kept.Clear();
        }
    }

    /// <summary>Forgets what exceeds the limit, which is lower while memory is tight.</summary>
    public void Trim() => ForgetBefore(Sent - StreamMemory.LimitSendBuffer(memory, MaxBytes, inFlight: 0));

    /// <summary>The peer has all bytes before a position. An acknowledgement that was sent again can be an old one.</summary>
    /// <exception cref="TransportException">Not that many bytes were sent.</exception>
    public void Acknowledge(long position)
    {
        if (position > Sent)
        {
            throw Failures.Violation("it acknowledged bytes that weren't sent");
        }

        Acknowledged = Math.Max(Acknowledged, position);
        ForgetBefore(position);
        try
        {
            // On a quiet connection, the last sign of life may always be unacknowledged.
            _kept.Shrink();
        }
        catch (OutOfMemoryException)
        {
            // The large segment still works.
        }
    }

    /// <summary>Copies bytes from a position on, and returns their number. That's 0 at the end.</summary>
    /// <exception cref="TransportException">The bytes are forgotten.</exception>
    public int Read(long position, Span<byte> target)
    {
        if (position < FirstKept)
        {
            throw new TransportException(TransportError.ConnectionAborted, "There was no memory to keep the data that the peer missed.");
        }

        return _kept.Peek((int)(position - FirstKept), target);
    }

    public void Clear() => _kept.Clear();

    private void ForgetBefore(long position) => _kept.Skip((int)Math.Max(0, position - FirstKept));
}
