using System.Net;
using RpcNet.Cluster.Membership;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>A connection to one member, which stays open while links use it and for a while after.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LinkConnection(TimeProvider time)
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource<ITransportConnection> _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new(Timeout.InfiniteTimeSpan, time);
    private readonly Lock _lock = new();
    private int _users;
    private bool _isRetired;
    private bool _hasEnded;

    public Task<ITransportConnection> Connected => _connected.Task;

    /// <summary>Connects, and completes when the connection has ended. Doesn't throw.</summary>
    public async Task RunAsync(ClusterNode node, IPEndPoint address, CancellationToken stop)
    {
        var (dialer, receiver) = node.Connections;
        try
        {
            using var closing = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token, stop);
            using var timeout = new Deadline(dialer.Options.ConnectTimeout, time, closing.Token);
            var connection = await dialer.ConnectAsync(address, timeout.Token).ConfigureAwait(false);
            await using (connection.ConfigureAwait(false))
            {
                // The receiver refuses a member of another cluster, and closes the connection when the peer's certificate is revoked.
                var reading = receiver.ReadAsync(connection, closing.Token);
                _connected.SetResult(connection);
                await reading.ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            _connected.TrySetException(new IOException(e is OperationCanceledException ? "it doesn't answer" : e.Message, e));

            // Its users may have given up already.
            _ = _connected.Task.Exception;
        }

        lock (_lock)
        {
            _isRetired = _hasEnded = true;
            _closing.Dispose();
        }
    }

    public bool TryEnter()
    {
        lock (_lock)
        {
            if (_isRetired || _closing.IsCancellationRequested || _connected.Task.IsFaulted)
            {
                return false;
            }

            _users++;
            _closing.CancelAfter(Timeout.InfiniteTimeSpan);
            return true;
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
            if (--_users == 0 && !_hasEnded)
            {
                _closing.CancelAfter(_isRetired ? TimeSpan.Zero : IdleTime);
            }
        }
    }
}
