using System.Net;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Framing;

/// <summary>What the clients of one connection or of one network have in the server's memory for arriving messages.</summary>
internal class ArrivalShare
{
    /// <summary>Bytes that messages have reserved.</summary>
    public long Bytes { get; set; }

    /// <summary>Messages that wait for memory.</summary>
    public int Waiting { get; set; }

    public bool IsEmpty => Bytes == 0 && Waiting == 0;
}

/// <summary>The share of one connection. Guarded by <see cref="ArrivingMessages"/>, except for <see cref="AddReceived"/>.</summary>
internal sealed class ConnectionArrivals(ArrivingMessages all, IPEndPoint remoteEndPoint) : ArrivalShare
{
    private long _received;

    public ArrivingMessages All { get; } = all;

    public IPEndPoint RemoteEndPoint { get; } = remoteEndPoint;

    public PauseAllowance Pauses { get; init; } = new(watch: null);

    /// <summary>Periods in a row in which almost nothing arrived.</summary>
    public int SlowPeriods { get; set; }

    public void AddReceived(int bytes) => Interlocked.Add(ref _received, bytes);

    /// <summary>The bytes received since the last call.</summary>
    public long TakeReceived() => Interlocked.Exchange(ref _received, 0);
}

/// <summary>The message that is arriving on one stream, if there is one.</summary>
internal sealed class Arrival(ConnectionArrivals connection, ITransportStream stream)
{
    public ConnectionArrivals Connection { get; } = connection;

    public ITransportStream Stream { get; } = stream;

    /// <summary>The length of the message's frame; 0 between messages.</summary>
    public int Bytes { get; set; }

    /// <summary>The share of the client's network; null between messages.</summary>
    public ArrivalShare? Network { get; set; }

    /// <summary>Completes when the message has its memory; null for a message that had it at once.</summary>
    public TaskCompletionSource? Granted { get; set; }

    /// <summary>Only a request can be sent again. An item of a running call waits for as long as it takes.</summary>
    public bool IsRequest { get; private set; }

    public long WaitingSince { get; set; }

    /// <summary>Why the server gave up on the message; null while it hasn't.</summary>
    public RpcFaultException? Refusal { get; set; }

    /// <summary>Waits until there is memory for a frame.</summary>
    /// <exception cref="RpcFaultException">ResourceExhausted: there is none.</exception>
    public ValueTask BeginAsync(int frameBytes, bool isRequest, CancellationToken cancellationToken)
    {
        IsRequest = isRequest;
        return Connection.All.BeginAsync(this, frameBytes, cancellationToken);
    }

    public void OnReceived(int bytes)
    {
        if (Bytes != 0)
        {
            Connection.AddReceived(bytes);
        }
    }

    /// <summary>The frame is complete, or nobody reads it any more.</summary>
    public void End()
    {
        if (Bytes != 0)
        {
            Connection.All.End(this);
        }
    }
}
