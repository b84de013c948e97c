namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Decides when a connection sends only the packets that every path must carry (RFC 8899 section 4.3). libngtcp2 raises
/// the size that it has discovered, but never lowers it. Times are in nanoseconds.
/// </summary>
internal sealed class PacketSizeLimit
{
    /// <summary>RFC 9000 section 14.</summary>
    public const int SafePayload = 1200;

    // A stall can have other causes than the size, so the first limit is short. Each failed try of large packets
    // costs another stall, so the next limits are much longer.
    private const ulong FirstDuration = 1_000_000_000;
    private const ulong LongestDuration = 512 * FirstDuration;
    private const ulong Growth = 8;

    private ulong _duration;
    private ulong _endsAt;
    private ulong? _triedAt;

    /// <summary>Whether packets may have only <see cref="SafePayload"/> bytes.</summary>
    public bool IsActive { get; private set; }

    /// <summary>Whether large packets have failed again after the first limit, which makes their size the cause.</summary>
    public bool IsConfirmed => _duration > FirstDuration;

    /// <summary>Data doesn't get through, or the kernel has refused a packet for its size.</summary>
    public void OnFailure(ulong now)
    {
        if (!IsActive)
        {
            // If no large packet was sent since the last limit, its size can't be the cause.
            var growth = _triedAt is null ? 1 : Growth;
            _duration = Math.Clamp(growth * _duration, FirstDuration, LongestDuration);
            _triedAt = null;
            IsActive = true;
        }

        _endsAt = now + _duration;
    }

    /// <summary>A packet of more than <see cref="SafePayload"/> bytes was sent.</summary>
    public void OnLargePacket(ulong now)
    {
        if (!IsActive)
        {
            _triedAt ??= now;
        }
    }

    /// <summary>All data that was sent before <paramref name="deliveredUntil"/> is getting through.</summary>
    public void OnDelivery(ulong now, ulong deliveredUntil)
    {
        if (IsActive)
        {
            IsActive = now < _endsAt;
        }
        else if (_triedAt < deliveredUntil)
        {
            _duration = 0;
        }
    }
}
