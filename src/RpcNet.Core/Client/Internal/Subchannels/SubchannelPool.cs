using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>
/// A subchannel for each endpoint in use. It's created on the first call, and closed immediately when the endpoint fails, after the last
/// call when the endpoint leaves, or after five minutes without calls.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class SubchannelPool : IAsyncDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>How long the calls in flight may take at an endpoint that has left.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    private readonly Func<RpcEndpoint, Subchannel> _create;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<RpcEndpoint, Entry> _entries = new(ReferenceEqualityComparer.Instance);
    private readonly BackgroundTasks _background = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private Task? _disposal;

    /// <param name="create">Creates the subchannel of an endpoint. Must not connect yet.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Where to log.</param>
    public SubchannelPool(Func<RpcEndpoint, Subchannel> create, TimeProvider time, ILogger logger)
    {
        _create = create;
        _time = time;
        _logger = logger;
        _timer = time.CreateTimer(static pool => ((SubchannelPool)pool!).CloseIdle(), this, IdleTimeout / 4, IdleTimeout / 4);
    }

    /// <summary>The number of endpoints that have a subchannel.</summary>
    public int Count => _entries.Count;

    /// <summary>Closes the connections to endpoints that a pool removes.</summary>
    /// <param name="endpoints">The pool to follow.</param>
    public void Follow(EndpointPool endpoints) =>
        endpoints.Removed += (change, failed) => Retire(change.Endpoint, change.Reason ?? "it's no longer listed", failed);

    /// <summary>Why the pool is disposed, for calls in flight; null when the channel was disposed by its user.</summary>
    public string? CloseReason { get; set; }

    /// <summary>Closes all connections. Calls in flight fail with Unavailable.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _disposal ??= StopAsync(CloseReason);
        }

        return new ValueTask(_disposal);
    }

    public bool IsConnected(RpcEndpoint endpoint) => _entries.TryGetValue(endpoint, out var entry) && entry.Subchannel.IsConnected;

    /// <summary>
    /// Returns the subchannel of an endpoint. It stays open at least until the result is disposed, unless the endpoint fails.
    /// </summary>
    /// <exception cref="RpcFaultException">Unavailable, nothing was sent: the endpoint has been removed.</exception>
    /// <exception cref="ObjectDisposedException">The channel has been disposed.</exception>
    public SubchannelUse Use(RpcEndpoint endpoint)
    {
        while (true)
        {
            if (!_entries.TryGetValue(endpoint, out var entry))
            {
                entry = Add(endpoint);
            }

            if (entry.TryEnter(_time.GetTimestamp()))
            {
                return new SubchannelUse(this, entry);
            }

            // The subchannel was closed after it was looked up. The next iteration opens another one.
            _entries.TryRemove(new(endpoint, entry));
        }
    }

    /// <summary>Starts to connect to an endpoint, unless a call can be sent to it now.</summary>
    /// <returns>
    /// The attempt to connect, which all waiting calls share. Null when there's nothing to wait for: the call can be sent, or fails
    /// immediately and says why.
    /// </returns>
    public PendingConnection? Connect(RpcEndpoint endpoint)
    {
        if (!_entries.TryGetValue(endpoint, out var entry))
        {
            try
            {
                entry = Add(endpoint);
            }
            catch (Exception e) when (e is RpcFaultException or ObjectDisposedException)
            {
                // The call gets the same exception when it uses the subchannel.
                return null;
            }
        }

        if (entry.Subchannel.IsConnected)
        {
            return null;
        }

        var pending = entry.Connecting;
        if (pending is not { Ended.IsCompleted: false })
        {
            pending = entry.Connecting = new PendingConnection(ConnectAsync(endpoint), _time.GetTimestamp());
            _background.Add(pending.Ended);
        }

        return pending.Ended.IsCompleted ? null : pending;
    }

    private void Retire(RpcEndpoint endpoint, string reason, bool failed)
    {
        if (_entries.TryRemove(endpoint, out var entry))
        {
            _background.Add(CloseAsync(entry, endpoint, $"{endpoint.Name} was removed because {reason}", failed ? TimeSpan.Zero : DrainTimeout));
        }
    }

    private Entry Add(RpcEndpoint endpoint)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, typeof(RpcChannel));
            if (endpoint.State == RpcEndpointState.Gone)
            {
                throw new RpcFaultException(RpcStatusCode.Unavailable, $"{endpoint.Name} at {endpoint.Address} has been removed.") { MayHaveExecuted = false };
            }

            if (!_entries.TryGetValue(endpoint, out var entry))
            {
                entry = new Entry(_create(endpoint), _time.GetTimestamp());
                _entries[endpoint] = entry;
            }

            return entry;
        }
    }

    private void CloseIdle()
    {
        foreach (var (endpoint, entry) in _entries)
        {
            if (_time.GetElapsedTime(entry.LastUsed) >= IdleTimeout && entry.TryClose() && _entries.TryRemove(new(endpoint, entry)))
            {
                RoutingLog.ConnectionIdle(_logger, endpoint.Name, endpoint.Address);
                _background.Add(CloseAsync(entry, endpoint, "it was idle"));
            }
        }
    }

    /// <summary>Connects. Doesn't report a failure: the subchannel keeps it for the next call.</summary>
    private async Task ConnectAsync(RpcEndpoint endpoint)
    {
        try
        {
            using var use = Use(endpoint);
            await use.Subchannel.ConnectAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException or ObjectDisposedException)
        {
            // The endpoint is unreachable, or the channel is being disposed.
        }
    }

    private async Task CloseAsync(Entry entry, RpcEndpoint endpoint, string reason, TimeSpan drain)
    {
        entry.Close();
        if (drain > TimeSpan.Zero)
        {
            await entry.Unused.WaitAsync(drain, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await CloseAsync(entry, endpoint, reason).ConfigureAwait(false);
    }

    private async Task CloseAsync(Entry entry, RpcEndpoint endpoint, string? reason)
    {
        try
        {
            await entry.Subchannel.CloseAsync(reason).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            RoutingLog.CloseFailed(_logger, endpoint.Name, e);
        }
    }

    private async Task StopAsync(string? reason)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _timer.DisposeAsync().ConfigureAwait(false);
        foreach (var (endpoint, _) in _entries)
        {
            if (_entries.TryRemove(endpoint, out var entry))
            {
                entry.Close();
                _background.Add(CloseAsync(entry, endpoint, reason));
            }
        }

        await _background.WhenDoneAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    /// <summary>A subchannel, and the number of calls that use it.</summary>
    internal sealed class Entry(Subchannel subchannel, long createdAt)
    {
        private readonly Lock _gate = new();
        private readonly TaskCompletionSource _unused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _lastUsed = createdAt;
        private int _users;
        private bool _closed;

        public Subchannel Subchannel { get; } = subchannel;

        /// <summary>
        /// The last attempt to connect that calls waited for. Racing callers may start two, but the subchannel then makes only one
        /// connection.
        /// </summary>
        public PendingConnection? Connecting { get; set; }

        public long LastUsed => Volatile.Read(ref _lastUsed);

        /// <summary>Completes when the entry is closed and no call uses it.</summary>
        public Task Unused => _unused.Task;

        public bool TryEnter(long now)
        {
            lock (_gate)
            {
                if (_closed)
                {
                    return false;
                }

                _users++;
                _lastUsed = now;
                return true;
            }
        }

        public void Leave(long now)
        {
            lock (_gate)
            {
                _lastUsed = now;
                if (--_users == 0 && _closed)
                {
                    _unused.TrySetResult();
                }
            }
        }

        /// <summary>Stops accepting new users.</summary>
        public void Close()
        {
            lock (_gate)
            {
                _closed = true;
                if (_users == 0)
                {
                    _unused.TrySetResult();
                }
            }
        }

        /// <summary>Closes the entry if it isn't in use.</summary>
        public bool TryClose()
        {
            lock (_gate)
            {
                if (_users > 0 || _closed)
                {
                    return false;
                }

                _closed = true;
                return true;
            }
        }
    }

    /// <summary>An attempt to connect.</summary>
    /// <param name="Ended">Completes when the attempt has succeeded or failed. Never faults.</param>
    /// <param name="StartedAt">The timestamp of its start.</param>
    internal sealed record PendingConnection(Task Ended, long StartedAt);

    /// <summary>Keeps a subchannel open until it's disposed. Dispose it only once.</summary>
    internal readonly struct SubchannelUse(SubchannelPool pool, Entry entry) : IDisposable
    {
        public Subchannel Subchannel => entry.Subchannel;

        public void Dispose() => entry.Leave(pool._time.GetTimestamp());
    }
}
