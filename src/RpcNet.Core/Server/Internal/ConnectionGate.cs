using RpcNet.Framing;

namespace RpcNet.Server.Internal;

/// <summary>Decides when a connection may make calls, by the phase of the server's host and by whether the client belongs to that host.</summary>
internal sealed class ConnectionGate(RpcServer server, Task<PeerSettings> peer, TimeProvider time)
{
    private volatile bool _isOpen = server.Host is not { Ready.IsCompleted: false };

    /// <summary>Why new calls are refused; null while they're accepted.</summary>
    public string? Refusal => server.DrainReason is { } reason ? IsSpared ? null : reason : _isOpen ? null : "the application is starting";

    public int HostId => peer.IsCompletedSuccessfully ? peer.Result.HostId : 0;

    public bool IsOwn => HostId == server.Host?.Id;

    private bool IsSpared => server.SparesOwnHost && IsOwn;

    /// <summary>
    /// Waits until the server may send its SETTINGS. Until then the client is still connecting, so it sends its calls to other servers or
    /// lets them wait. A refusal would fail calls that can't be sent again, and count against the server's health.
    /// </summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (!_isOpen)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, server.DrainStarted);
            var ready = server.Host!.Ready.WaitAsync(ended.Token);
            await Task.WhenAny(peer, ready).ConfigureAwait(false);
            if (!IsOwn)
            {
                await ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            cancellationToken.ThrowIfCancellationRequested();
            _isOpen = true;
        }
    }

    /// <summary>Whether the server drains this connection. On a new connection, waits briefly for the client to say who it is.</summary>
    public async Task<bool> DrainsAsync(CancellationToken cancellationToken)
    {
        if (server.DrainReason is null)
        {
            return false;
        }

        if (server.SparesOwnHost)
        {
            await ((Task)peer).WaitAsync(ServerTimeouts.ClientIdentity, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !IsSpared;
    }
}
