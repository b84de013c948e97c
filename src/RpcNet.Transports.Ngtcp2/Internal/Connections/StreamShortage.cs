namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>Tells whether the peer allows new streams of one direction in place of those that have closed.</summary>
internal struct StreamShortage
{
    private long _firstLimit;
    private long _limit;
    private long _closed;
    private bool _wasShort;

    // A sound peer may collect up to half of its limit before it raises the limit.
    private readonly bool IsShort => _closed - (_limit - _firstLimit) > _firstLimit / 2;

    public void OnClosed() => _closed++;

    /// <summary>The peer allows <paramref name="limit"/> streams in all.</summary>
    public void OnLimit(long limit)
    {
        if (_firstLimit == 0)
        {
            _firstLimit = limit;
        }

        _limit = limit;
        _wasShort &= IsShort;
    }

    /// <summary>Returns whether the peer has kept more than half of the streams ever since the last check.</summary>
    public bool Check()
    {
        var hasLasted = _wasShort;
        _wasShort = IsShort;
        return hasLasted;
    }
}
