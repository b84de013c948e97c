using System.Net;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Transports;

namespace RpcNet.Cluster.Membership;

/// <summary>Opens connections to one address, after growing delays while it can't be reached, and logs why.</summary>
/// <remarks>All members may be called concurrently; a <see cref="GossipPeer"/> has one attempt at a time.</remarks>
internal sealed class GossipDialer(GossipConnections owner, IPEndPoint address)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly LogLimiter _refusalLog = new(owner.Time, WarningInterval);
    private int _failures;
    private TimeSpan _notBefore = TimeSpan.MinValue;
    private volatile bool _awaitsPool;
    private volatile string? _failure;

    /// <summary>
    /// Whether an attempt waits for the thread pool, which every engine needs for handshakes. Silence then says nothing about the
    /// peer.
    /// </summary>
    public bool IsHeldUp => _awaitsPool;

    /// <summary>Why the last attempt failed; null when it didn't.</summary>
    public string? Failure => _failure;

    /// <summary>Whether the delay after the last failure is over.</summary>
    public bool IsReady
    {
        get
        {
            lock (_lock)
            {
                return owner.Now >= _notBefore;
            }
        }
    }

    /// <returns>Null when the peer can't be reached.</returns>
    public async Task<ITransportConnection?> DialAsync()
    {
        _awaitsPool = true;
        ThreadPool.UnsafeQueueUserWorkItem(static dialer => dialer._awaitsPool = false, this, preferLocal: false);
        if (await TryDialAsync().ConfigureAwait(true) is not { } connection)
        {
            Delay();
            return null;
        }

        lock (_lock)
        {
            _failures = 0;
        }

        return connection;
    }

    /// <summary>Like <see cref="DialAsync"/>, but a failure doesn't delay the next attempt. For a peer that has a connection already.</summary>
    public async Task<ITransportConnection?> TryDialAsync()
    {
        using var timeout = owner.Deadline(owner.Options.ConnectTimeout);
        try
        {
            var connection = await owner.ConnectAsync(address, timeout.Token).ConfigureAwait(true);
            _failure = null;
            return connection;
        }
        catch (TransportException e) when (e.Error == TransportError.AuthenticationFailed)
        {
            ReportRefusal(e.Message);
        }
        catch (TransportException e)
        {
            ReportFailure(e.Message);
        }
        catch (OperationCanceledException)
        {
            ReportFailure($"no answer within {owner.Options.ConnectTimeout}");
        }

        return null;
    }

    /// <summary>Ends the delay, since the peer has connected to this node.</summary>
    public void EndDelay()
    {
        lock (_lock)
        {
            _notBefore = TimeSpan.MinValue;
        }
    }

    /// <summary>Puts the next attempt off, for twice as long as the last time.</summary>
    public void Delay()
    {
        lock (_lock)
        {
            _notBefore = owner.Now + BackOff.Doubled(owner.Options.RedialDelay, _failures++, owner.Options.MaxRedialDelay);
        }
    }

    /// <summary>
    /// The two nodes don't accept each other's certificates. Unlike a network failure, this doesn't pass by itself, so it's a warning, twice a
    /// minute.
    /// </summary>
    public void ReportRefusal(string reason)
    {
        _failure = reason;
        if (_refusalLog.ShouldLog(out _))
        {
            ClusterLog.Unauthorized(owner.Logger, address, reason);
        }
    }

    private void ReportFailure(string reason)
    {
        _failure = reason;
        ClusterLog.DialFailed(owner.Logger, address, reason);
    }
}
