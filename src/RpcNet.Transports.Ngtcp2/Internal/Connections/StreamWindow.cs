namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// How much the peer may send on one stream. It owns the stream's allowance (see <see cref="ReceiveBudget"/>), and the
/// credit: bytes that were consumed, but not yet granted to the peer again. The stream's lock guards the credit, on any
/// thread. The other members are for the I/O thread. Don't copy this struct.
/// </summary>
internal struct StreamWindow(int allowance, int size)
{
    // The window is extended in a few steps, since each step costs a frame.
    private const int Steps = 4;

    private int _credit;
    private volatile int _creditStep = allowance / Steps;
    private int _allowance = allowance;

    // How much the peer may send before it's read. It grows on long paths.
    private int _size = size;
    private ulong _extendedAt;

    /// <summary>Whether the credit is worth a frame.</summary>
    public readonly bool IsCreditDue => _credit >= _creditStep;

    public void AddCredit(int bytes) => _credit += bytes;

    public int TakeCredit()
    {
        var credit = _credit;
        _credit = 0;
        return credit;
    }

    /// <summary>Doubles the window if the peer uses it up in less than two round trips, and so could send more.</summary>
    public void Grow(int read, int maxSize, ulong now, NativeConnection native)
    {
        if (_size < maxSize && (now - _extendedAt) / (2.0 * native.Info.MinRtt) < (double)read / _allowance)
        {
            _size = (int)Math.Min(2L * _size, maxSize);
        }

        _extendedAt = now;
    }

    /// <summary>Restores the allowance. Returns the number of bytes by which to extend the peer's limit.</summary>
    public int Renew(int read, ReceiveBudget budget)
    {
        var extension = budget.Renew(ref _allowance, read, _size);
        _creditStep = _allowance / Steps;
        return extension;
    }

    /// <summary>Returns the allowance beyond <paramref name="needed"/> bytes, once no more data will be kept.</summary>
    public void Return(int needed, ReceiveBudget budget) => budget.Return(ref _allowance, needed);
}
