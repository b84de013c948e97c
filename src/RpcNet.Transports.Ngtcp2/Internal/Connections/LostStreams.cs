using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Finds streams that have ended, but that this side's library or the peer never frees. What looks lost at two checks in
/// a row counts as lost. A wrong guess costs a new connection, and fails no call. Part of <see cref="Connection"/>; I/O
/// thread only.
/// </summary>
/// <remarks>
/// libngtcp2 before 1.23 keeps a unidirectional stream whose reset arrives before its data. Before 1.25, it keeps a
/// stream whose reader leaves while the last data arrives out of order.
/// </remarks>
internal sealed class LostStreams(Connection connection)
{
    // A stream closes a round trip after its end, or a few probe timeouts later if packets are lost.
    private const ulong ShortestInterval = 1_000_000_000;
    private const ulong IntervalInProbes = 8;

    // A slow handshake inflates the probe timeout, and a connection that waits for streams has no traffic to correct it.
    private const ulong LongestInterval = 8_000_000_000;

    // A quarter of the response streams that a client allows.
    private const int TooMany = 64;

    // Enough for the calls that still run on a replaced connection. It limits a peer that never closes its streams.
    private const int MostWrittenOff = 4096;

    private readonly TaskCompletionSource _tooMany = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _checkedAt;
    private ulong _checkAt;
    private bool _isWatching;
    private int _writtenOff;

    /// <inheritdoc cref="IStreamLossReporter.StreamsLost"/>
    public Task Reported => _tooMany.Task;

    /// <summary>When <see cref="Check"/> must be called, even if nothing else happens.</summary>
    public ulong Deadline => _isWatching ? _checkAt : ulong.MaxValue;

    /// <summary>A stream was aborted, so the next check mustn't wait for traffic.</summary>
    public void Watch() => _isWatching = connection.IsEstablished;

    /// <summary>Looks at the streams, if it's time for that.</summary>
    public void Check()
    {
        var now = connection.Loop.Now;
        if (now < _checkAt || !connection.IsEstablished)
        {
            return;
        }

        // No stream can close while the peer doesn't answer.
        var wasConnected = connection.KeepAlive.Silence < now - _checkedAt || connection.Native.BytesInFlight == 0;
        _checkedAt = now;
        _checkAt = now + Math.Clamp(IntervalInProbes * NgApi.GetPto(connection.Native.Handle), ShortestInterval, LongestInterval);
        var lost = CheckStreams(wasConnected);
        var isPeerShort = connection.Streams.CheckForShortage();
        if (lost >= TooMany)
        {
            Report($"libngtcp2 keeps {lost} streams that have ended");
        }
        else if (isPeerShort && wasConnected)
        {
            Report("the peer keeps more than half of the streams that it allows, although they have ended");
        }
    }

    /// <returns>The number of streams that this side's library has lost.</returns>
    private int CheckStreams(bool wasConnected)
    {
        var lost = 0;
        _isWatching = false;
        foreach (var stream in connection.Streams.All)
        {
            if (stream.HadEnded && wasConnected)
            {
                lost++;
                WriteOff(stream);
            }
            else if (stream.HasEnded)
            {
                stream.HadEnded = wasConnected;
                _isWatching = true;
            }
        }

        return lost;
    }

    // A call that waits for a bidirectional stream can move to the next connection. A response can't.
    private void WriteOff(Stream stream)
    {
        if (stream.IsBidirectional || _writtenOff == MostWrittenOff || !stream.TryGiveUpPlace())
        {
            return;
        }

        _writtenOff++;
        connection.FlowControl.ReplaceStream(bidirectional: false);
    }

    private void Report(string reason)
    {
        if (_tooMany.TrySetResult())
        {
            Ngtcp2Log.StreamsLost(connection.Loop.Logger, connection.RemoteEndPoint, reason);
        }
    }
}
