namespace RpcNet.Testing.InMemory;

/// <summary>
/// The flow control of a whole connection at one end. It owns the credit to send, the streams that wait for credit, and the
/// count of bytes that the peer hasn't got back as credit. The connection's lock guards it.
/// </summary>
internal sealed class ConnectionWindow(MessageQueue output, long receiveWindow, long peerWindow)
{
    private readonly List<InMemoryStream> _blocked = [];
    private long _sendCredit = peerWindow;
    private long _consumed;

    /// <summary>
    /// Returns how many of the <paramref name="wanted"/> bytes a stream may send now. With 0, the stream is blocked until credit arrives.
    /// </summary>
    public int TakeSendCredit(InMemoryStream stream, int wanted)
    {
        var taken = (int)Math.Min(wanted, _sendCredit);
        _sendCredit -= taken;
        if (taken == 0 && wanted > 0)
        {
            _blocked.Add(stream);
        }

        return taken;
    }

    /// <summary>Reports that this side has read or discarded bytes, which frees the connection's window.</summary>
    public void Consumed(int count)
    {
        _consumed += count;
        if (_consumed >= receiveWindow / 2)
        {
            var credit = _consumed;
            _consumed = 0;
            output.Send(new Message(MessageKind.ConnectionCredit, 0, credit));
        }
    }

    public void AddCredit(long credit)
    {
        _sendCredit += credit;
        foreach (var stream in _blocked)
        {
            stream.Unblock();
        }

        _blocked.Clear();
    }

    /// <summary>Forgets the blocked streams, because the connection has ended.</summary>
    public void Clear() => _blocked.Clear();
}
