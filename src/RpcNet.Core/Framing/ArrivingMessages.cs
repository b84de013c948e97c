using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>
/// The server's memory for messages that are still arriving, so that clients can't fill the server with messages that never end. A message
/// reserves its length before more than its first packets are read. Until then, QUIC's flow control makes the client wait.
/// </summary>
/// <remarks>
/// One network (<see cref="PeerNetwork"/>) can have half of the memory, and one connection an eighth. A single message is always accepted,
/// whatever its length. A message that arrives too slowly is ended.
/// </remarks>
internal sealed partial class ArrivingMessages(long maxBytes, TimeProvider time, ILogger logger)
{
    /// <summary>What a message can occupy in the transport while it waits.</summary>
    private const long WaitingBytes = 64 << 10;

    /// <summary>In each period, this part of what a connection has reserved must arrive. So a message takes 83 minutes at most.</summary>
    private const int SlowestPart = 1000;

    private const int SlowPeriods = 2;
    private const string Stalled = "it has stopped arriving, or arrives too slowly";
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>How long a request waits for memory that other clients use.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ArrivalShare _all = new();
    private readonly Dictionary<IPAddress, ArrivalShare> _networks = [];
    private readonly HashSet<Arrival> _arriving = [];
    private readonly LinkedList<Arrival> _waiting = new();
    private readonly LogLimiter _log = LogLimiter.ForCalls(time);
    private ITimer? _timer;

    private enum Room
    {
        Free,
        ConnectionFull,
        NetworkFull,
        Full,
    }

    /// <summary>The bytes that are reserved.</summary>
    public long ReservedBytes => _all.Bytes;

    /// <summary>Reserves memory for a message. See <see cref="Arrival.BeginAsync"/>.</summary>
    public ValueTask BeginAsync(Arrival arrival, int bytes, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            var key = PeerNetwork.Of(arrival.Connection.RemoteEndPoint.Address);
            if (!_networks.TryGetValue(key, out var network))
            {
                _networks.Add(key, network = new ArrivalShare());
            }

            arrival.Bytes = bytes;
            arrival.Network = network;
            arrival.Refusal = null;
            arrival.Granted = null;
            if (_waiting.Count == 0 && RoomFor(arrival) == Room.Free)
            {
                Grant(arrival);
                StartTimer();
                return default;
            }

            arrival.WaitingSince = time.GetTimestamp();
            _waiting.AddLast(arrival);
            Count(arrival, waiting: 1);
            StartTimer();
            GrantWaiting();
            if (_arriving.Contains(arrival))
            {
                return default;
            }

            var hasRoomToWait = _all.Waiting * WaitingBytes <= maxBytes && network.Waiting * WaitingBytes <= maxBytes / 2;
            if (hasRoomToWait || !arrival.IsRequest)
            {
                arrival.Granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return new ValueTask(WaitAsync(arrival, arrival.Granted.Task, cancellationToken));
            }
        }

        End(arrival);
        throw Refuse(arrival, "too many messages are arriving at the server");
    }

    /// <summary>Returns a message's memory to the others.</summary>
    public void End(Arrival arrival)
    {
        lock (_gate)
        {
            if (arrival.Network is not { } network)
            {
                return;
            }

            if (_arriving.Remove(arrival))
            {
                Reserve(arrival, -arrival.Bytes);
            }
            else if (_waiting.Remove(arrival))
            {
                Count(arrival, waiting: -1);
            }

            if (arrival.Connection.Bytes == 0)
            {
                arrival.Connection.SlowPeriods = 0;
                arrival.Connection.Pauses.Reset();
            }

            if (network.IsEmpty)
            {
                _networks.Remove(PeerNetwork.Of(arrival.Connection.RemoteEndPoint.Address));
            }

            arrival.Network = null;
            arrival.Bytes = 0;
            GrantWaiting();
        }
    }

    private async Task WaitAsync(Arrival arrival, Task granted, CancellationToken cancellationToken)
    {
        try
        {
            await granted.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            End(arrival);
            throw;
        }
    }

    private Room RoomFor(Arrival arrival)
    {
        return !Fits(arrival.Connection, maxBytes / 8) ? Room.ConnectionFull
            : !Fits(arrival.Network!, maxBytes / 2) ? Room.NetworkFull
            : !Fits(_all, maxBytes) ? Room.Full
            : Room.Free;

        bool Fits(ArrivalShare share, long limit) => share.Bytes == 0 || share.Bytes + arrival.Bytes <= limit;
    }

    private void Grant(Arrival arrival)
    {
        _arriving.Add(arrival);
        Reserve(arrival, arrival.Bytes);
    }

    /// <summary>Gives free memory to the messages that have waited longest. Those whose connection or network has its share are skipped.</summary>
    private void GrantWaiting()
    {
        for (var node = _waiting.First; node is not null;)
        {
            var (arrival, next) = (node.Value, node.Next);
            switch (RoomFor(arrival))
            {
                case Room.Full:
                    return;
                case Room.Free:
                    _waiting.Remove(node);
                    Count(arrival, waiting: -1);
                    Grant(arrival);
                    arrival.Granted?.TrySetResult();
                    break;
            }

            node = next;
        }
    }

    private void Reserve(Arrival arrival, int bytes)
    {
        _all.Bytes += bytes;
        arrival.Network!.Bytes += bytes;
        arrival.Connection.Bytes += bytes;
    }

    private void Count(Arrival arrival, int waiting)
    {
        _all.Waiting += waiting;
        arrival.Network!.Waiting += waiting;
        arrival.Connection.Waiting += waiting;
    }

    /// <summary>A fake clock can run the check before this returns, so add the message first.</summary>
    private void StartTimer() =>
        _timer ??= time.CreateTimer(static all => ((ArrivingMessages)all!).Check(), this, Period, Timeout.InfiniteTimeSpan);

    /// <summary>Ends the messages that don't arrive, and those that have waited too long for others.</summary>
    private void Check()
    {
        List<Arrival> slow = [];
        List<Arrival> late = [];
        lock (_gate)
        {
            _timer?.Dispose();
            _timer = null;
            foreach (var connection in _arriving.Select(static a => a.Connection).ToHashSet())
            {
                var isSlow = connection.TakeReceived() < connection.Bytes / SlowestPart && !connection.Pauses.Excuses(Period);
                connection.SlowPeriods = isSlow ? connection.SlowPeriods + 1 : 0;
            }

            slow.AddRange(_arriving.Where(static a => a.Connection.SlowPeriods >= SlowPeriods));
            slow.ForEach(static a => a.Refusal = CreateFault(Stalled, FaultOrigin.Local));
            late.AddRange(_waiting.Where(
                a => a.IsRequest && time.GetElapsedTime(a.WaitingSince) >= LongestWait && RoomFor(a) != Room.ConnectionFull));
            if (_arriving.Count + _waiting.Count > 0)
            {
                StartTimer();
            }
        }

        foreach (var arrival in slow)
        {
            // The reader then fails, and reports the refusal.
            Log(arrival, Stalled);
            arrival.Stream.AbortRead(RpcErrorCode.NoError);
        }

        foreach (var arrival in late)
        {
            arrival.Granted?.TrySetException(Refuse(arrival, "other clients use the server's memory for arriving messages"));
        }
    }

    private RpcFaultException Refuse(Arrival arrival, string reason)
    {
        Log(arrival, reason);
        return CreateFault(reason, FaultOrigin.Backpressure);
    }

    private static RpcFaultException CreateFault(string reason, FaultOrigin origin)
    {
        var message = $"The server didn't read the whole message: {reason}.";
        return new(RpcStatusCode.ResourceExhausted, message) { MayHaveExecuted = false, Origin = origin, PublicMessage = message };
    }

    private void Log(Arrival arrival, string reason)
    {
        _log.Log(count => LogRefused(logger, arrival.Connection.RemoteEndPoint, reason, maxBytes, count));
    }

    [LoggerMessage(1112, LogLevel.Warning,
        "Ended a call from {RemoteEndPoint}: {Reason}. Messages that are arriving can have {MaxBytes} bytes together (RpcNet:Server:MaxArrivingBytes); "
        + "half of it for one address, an eighth for one connection ({Suppressed} similar messages suppressed)")]
    private static partial void LogRefused(ILogger logger, IPEndPoint remoteEndPoint, string reason, long maxBytes, long suppressed);
}
