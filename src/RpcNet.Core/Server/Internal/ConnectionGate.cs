using RpcNet.Lifetime;

namespace RpcNet.Server.Internal;

/// <summary>Decides when a connection may make calls, by the phase of the server's host and by whether the client belongs to that host.</summary>
internal sealed class ConnectionGate(
    ServerGate server, LocalHost? host, ConnectionCaller caller, TimeProvider time, CancellationToken drainStarted)
{
    private volatile bool _isOpen = host is not { Ready.IsCompleted: false };

    /// <summary>Why new calls are refused; null while they're accepted.</summary>
    public string? Refusal => server.DrainReason is { } reason ? IsSpared ? null : reason : _isOpen ? null : "the application is starting";

    /// <inheritdoc cref="ServerGate.DrainReason"/>
    public string? DrainReason => server.DrainReason;

    /// <summary>Whether a drain leaves the connections of the server's own host open.</summary>
    private bool SparesOwnHost => host is not null && !server.DrainsOwnHost;

    private bool IsSpared => SparesOwnHost && caller.IsOfOwnHost;

    /// <summary>
    /// Waits until the server may send its SETTINGS. Until then the client is still connecting, so it sends its calls to other servers or
    /// lets them wait. A refusal would fail calls that can't be sent again, and count against the server's health.
    /// </summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (!_isOpen)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, drainStarted);
            var ready = host!.Ready.WaitAsync(ended.Token);
            await Task.WhenAny(caller.Introduced, ready).ConfigureAwait(false);
            if (!caller.IsOfOwnHost)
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

        if (SparesOwnHost)
        {
            await caller.Introduced.WaitAsync(ServerTimeouts.ClientIdentity, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !IsSpared;
    }
}
