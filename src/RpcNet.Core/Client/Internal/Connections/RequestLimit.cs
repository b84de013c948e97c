namespace RpcNet.Client.Internal;

/// <summary>The largest request that any server of a channel has said it accepts. Thread-safe.</summary>
/// <remarks>A call serializes its arguments before it has a server. Writing more than this would only waste memory.</remarks>
internal sealed class RequestLimit
{
    /// <summary>0 before the first request has met a connection.</summary>
    private int _largest;

    public int Bytes => Volatile.Read(ref _largest) is > 0 and var largest ? largest : int.MaxValue;

    /// <summary>Notes a server's limit. If a race loses the larger of two, that server's next call notes it again.</summary>
    public void Note(int maxBytes)
    {
        if (maxBytes > Volatile.Read(ref _largest))
        {
            Volatile.Write(ref _largest, maxBytes);
        }
    }
}
