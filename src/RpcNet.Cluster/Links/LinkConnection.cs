using System.Net;
using RpcNet.Cluster.Membership;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>A connection to one member, for the links of both sides. The side that opened it closes it when idle.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LinkConnection(TimeProvider time)
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource<ITransportConnection> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new(Timeout.InfiniteTimeSpan, time);
    private readonly Lock _lock = new();
    private int _users;
    private bool _isBorrowed;
    private bool _isRetired;
    private bool _hasEnded;

    public Task<ITransportConnection> Connected => _connected.Task;

    /// <summary>The connection, while it's established and takes new users.</summary>
    public ITransportConnection? Open => IsUsable && Connected.IsCompletedSuccessfully ? Connected.Result : null;

    public bool IsUsable => !IsRetired && !_closing.IsCancellationRequested && !Connected.IsFaulted;

    private bool IsRetired => Volatile.Read(ref _isRetired)
        || (Connected.IsCompletedSuccessfully && Connected.Result is IStreamLossReporter { StreamsLost.IsCompleted: true });

    public bool Is(ITransportConnection connection) => Connected.IsCompletedSuccessfully && Connected.Result == connection;

    /// <summary>Uses a connection that gossip or the member has opened, and completes when it has ended.</summary>
    /// <param name="isOwn">Whether this side must close it.</param>
    public async Task AdoptAsync(ITransportConnection connection, bool isOwn, CancellationToken stop)
    {
        _isBorrowed = !isOwn;
        _connected.SetResult(connection);
        await ((Task)connection.Closed).WaitAsync(stop).WaitAsync(_closing.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        End();
        if (isOwn)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Connects, and completes when the connection has ended. Doesn't throw.</summary>
    public async Task DialAsync(ClusterNode node, IPEndPoint address, CancellationToken stop)
    {
        // The caller holds a lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (dialer, receiver) = node.Connections;
        try
        {
            using var closing = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token, stop);
            using var timeout = new Deadline(dialer.Options.ConnectTimeout, time, closing.Token);
            var connection = await dialer.ConnectAsync(address, timeout.Token).ConfigureAwait(false);
            await node.Loop.RunOnThread(() =>
            {
                // The receiver refuses another cluster's certificate, and closes the connection when a certificate is revoked.
                var serving = receiver.ServeAsync(connection, isDialed: true, closing.Token);
                _connected.SetResult(connection);
                return serving;
            }).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _connected.TrySetException(new IOException(e is OperationCanceledException ? "it doesn't answer" : e.Message, e));

            // Its users may have given up already.
            _ = _connected.Task.Exception;
        }

        End();
    }

    /// <summary>Keeps the connection open until <see cref="Leave"/>.</summary>
    public void Enter()
    {
        lock (_lock)
        {
            _users++;
            CloseAfter(Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Takes no more users, and closes after the last one.</summary>
    public void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
        }
    }

    public void Leave()
    {
        lock (_lock)
        {
            _users--;
            if (_users == 0)
            {
                CloseAfter(_isRetired ? TimeSpan.Zero : IdleTime);
            }
        }
    }

    private void CloseAfter(TimeSpan delay)
    {
        if (!_hasEnded && !_isBorrowed)
        {
            _closing.CancelAfter(delay);
        }
    }

    private void End()
    {
        lock (_lock)
        {
            _isRetired = true;
            _hasEnded = true;
            _closing.Dispose();
        }
    }
}
