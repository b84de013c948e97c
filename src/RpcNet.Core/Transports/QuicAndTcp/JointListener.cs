using System.Net;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.QuicAndTcp;

/// <summary>Accepts the connections of two listeners.</summary>
internal sealed class JointListener(ITransportListener quic, ITransportListener tcp) : ITransportListener
{
    private readonly Lock _gate = new();
    private readonly ITransportListener[] _listeners = [quic, tcp];

    /// <summary>An accept of each listener. It goes on while the application handles a connection of the other one.</summary>
    private readonly Task<ITransportConnection>?[] _accepting = new Task<ITransportConnection>?[2];

    private int _last;
    private bool _isDisposed;

    public IPEndPoint LocalEndPoint => quic.LocalEndPoint;

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await Task.WhenAny(Begin()).WaitAsync(cancellationToken).ConfigureAwait(false);
        var connection = await Take().ConfigureAwait(false);
        if (PeerWatch.Of(connection)?.Tether is { } tether && tcp is TcpTransportListener listener)
        {
            tether.GetAcceptor = () => listener.Tethers;
        }

        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var listener in _listeners)
        {
            await listener.DisposeAsync().ConfigureAwait(false);
        }

        Task<ITransportConnection>[] left;
        lock (_gate)
        {
            _isDisposed = true;
            left = [.. _accepting.OfType<Task<ITransportConnection>>()];
            Array.Clear(_accepting);
        }

        foreach (var accept in left)
        {
            // Nobody has taken it. An error only says that the listener was disposed.
            await HostAddresses.DiscardAsync(accept).ConfigureAwait(false);
        }
    }

    private Task<ITransportConnection>[] Begin()
    {
        lock (_gate)
        {
            ThrowIfDisposed();
            return [.. _listeners.Select((listener, i) => _accepting[i] ??= listener.AcceptAsync(CancellationToken.None).AsTask())];
        }
    }

    /// <summary>Takes a completed accept, in turns if both have one.</summary>
    private Task<ITransportConnection> Take()
    {
        lock (_gate)
        {
            ThrowIfDisposed();
            var other = 1 - _last;
            _last = _accepting[other]!.IsCompleted ? other : _last;
            var taken = _accepting[_last]!;
            _accepting[_last] = null;
            return taken;
        }
    }

    private void ThrowIfDisposed()
    {
        if (_isDisposed)
        {
            throw new TransportException(TransportError.Disposed, $"The listener at {LocalEndPoint} was disposed.");
        }
    }
}
