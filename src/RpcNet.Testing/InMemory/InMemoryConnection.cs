using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Testing.InMemory;

/// <summary>What one end of a connection knows after the handshake.</summary>
internal sealed record ConnectionEnd(
    InMemoryTransport Transport,
    TransportConnectionOptions Options,
    SslApplicationProtocol Protocol,
    IPEndPoint Local,
    IPEndPoint Remote,
    X509Certificate2? RemoteCertificate,
    IReadOnlyList<X509Certificate2> RemoteIntermediates);

/// <summary>
/// One end of a connection. It owns the link to the other end and the ways in which the connection ends, and hands messages to
/// its parts. Both ends share one lock, under which every message is handled.
/// </summary>
internal sealed class InMemoryConnection : ITransportConnection, IWatchedConnection
{
    private readonly ConnectionEnd _end;
    private readonly Lock _gate;
    private readonly InMemoryLiveness _liveness;
    private readonly TaskCompletionSource<TransportException> _closed = new();
    private MessageQueue _out = null!;
    [SuppressMessage("Usage", "CA2213", Justification = "The other end's owner disposes it.")]
    private InMemoryConnection _peer = null!;

    private Link _linkToPeer = null!;
    private ConnectionWindow _window = null!;
    private InMemoryStreams _streams = null!;
    private bool _hasEnded;
    private bool _halted;

    private InMemoryConnection(ConnectionEnd end, Lock gate)
    {
        _end = end;
        _gate = gate;
        _liveness = new InMemoryLiveness(end.Options, end.Transport.Time);
    }

    public SslApplicationProtocol ApplicationProtocol => _end.Protocol;

    public IPEndPoint LocalEndPoint => _end.Local;

    public IPEndPoint RemoteEndPoint => _end.Remote;

    public X509Certificate2? RemoteCertificate => _end.RemoteCertificate;

    public IReadOnlyList<X509Certificate2> GetRemoteIntermediates() =>
        [.. _end.RemoteIntermediates.Select(static c => X509CertificateLoader.LoadCertificate(c.RawDataMemory.Span))];

    public Task<TransportException> Closed => _closed.Task;

    public PeerWatch? Watch => _liveness.Watch;

    private InMemoryNetwork Network => _end.Transport.Network;

    private bool IsPeerReachable => !_linkToPeer.IsPartitioned && !_peer._linkToPeer.IsPartitioned && !_peer._end.Transport.IsSuspended;

    public static (InMemoryConnection Client, InMemoryConnection Server) CreatePair(ConnectionEnd client, ConnectionEnd server)
    {
        var gate = new Lock();
        var pair = (Client: new InMemoryConnection(client, gate), Server: new InMemoryConnection(server, gate));
        var number = client.Transport.Network.NextConnectionNumber();
        lock (gate)
        {
            pair.Client.Attach(pair.Server, number * 2, isClient: true);
            pair.Server.Attach(pair.Client, (number * 2) + 1, isClient: false);
            pair.Client._liveness.Start(server.Options.IdleTimeout, pair.Client.OnTimer);
            pair.Server._liveness.Start(client.Options.IdleTimeout, pair.Server.OnTimer);
        }

        return pair;
    }

    public ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken = default) =>
        _streams.OpenAsync(direction, cancellationToken);

    public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default) =>
        _streams.AcceptAsync(cancellationToken);

    public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default)
    {
        ErrorCodes.ThrowIfInvalid(errorCode);
        CloseNow(errorCode);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        CloseNow(_end.Options.DefaultCloseErrorCode);
        _end.RemoteCertificate?.Dispose();
        return ValueTask.CompletedTask;
    }

    internal void CloseNow(long errorCode)
    {
        lock (_gate)
        {
            if (!_hasEnded)
            {
                End(new TransportException(TransportError.Disposed, $"This side closed the connection to {RemoteEndPoint}."));
                _out.SendClose(errorCode);
            }
        }
    }

    /// <summary>Ends the connection because the process at this end was killed. Nothing is sent, not even a close.</summary>
    internal void Kill()
    {
        lock (_gate)
        {
            End(new TransportException(TransportError.Disposed, $"The transport '{_end.Transport.Host}' was killed."));
            _out.Dispose();
            _peer.OnPeerKilled();
        }
    }

    /// <summary>Stops this end for good because its process was killed: it sends nothing more and ignores what arrives.</summary>
    internal void Halt()
    {
        lock (_gate)
        {
            _halted = true;
            _liveness.Dispose();
            _out.Dispose();
            _peer.OnPeerKilled();
        }
    }

    internal void Receive(in Message message)
    {
        if (message.Kind == MessageKind.Data)
        {
            ReceiveData(message.StreamId, message.Buffer.AsSpan(0, (int)message.Value));
            message.Release();
            return;
        }

        if (_hasEnded || _halted)
        {
            return;
        }

        OnReceived();
        switch (message.Kind)
        {
            case MessageKind.Ping:
                break;
            case MessageKind.Close:
                End(new TransportException(
                    TransportError.ConnectionAborted,
                    $"The peer {RemoteEndPoint} closed the connection with code {message.Value}.",
                    message.Value));
                _out.Dispose();
                break;
            case MessageKind.ConnectionCredit:
                _window.AddCredit(message.Value);
                break;
            case MessageKind.StreamsCredit:
                _streams.ReceiveCredit((TransportStreamDirection)message.Value);
                break;
            default:
                _streams.Find(message.StreamId)?.Receive(message);
                break;
        }
    }

    internal void ReceiveData(long streamId, ReadOnlySpan<byte> bytes)
    {
        if (_hasEnded || _halted)
        {
            return;
        }

        OnReceived();
        if (_streams.Find(streamId) is { } stream)
        {
            stream.ReceiveData(bytes);
        }
        else
        {
            _window.Consumed(bytes.Length);
        }
    }

    private void Attach(InMemoryConnection peer, long number, bool isClient)
    {
        _peer = peer;
        _linkToPeer = Network.GetLink(_end.Transport, peer._end.Transport);
        _out = new MessageQueue(number, _linkToPeer, peer, _gate);
        var peerOptions = peer._end.Options;
        _window = new ConnectionWindow(_out, _end.Options.ConnectionReceiveWindow, peerOptions.ConnectionReceiveWindow);
        var context = new InMemoryStreamContext(_gate, Network, _end.Options, _out, _window, peerOptions.StreamReceiveWindow);
        _streams = new InMemoryStreams(context, isClient, peerOptions);
        _end.Transport.Add(this);
    }

    // What arrives is acknowledged, which also resets the sender's idle timeout, unless the link back is cut.
    private void OnReceived()
    {
        // Like the real engines, a side whose own messages are lost counts its peer as silent.
        if (!_linkToPeer.IsPartitioned || !_liveness.ToleratesSilence)
        {
            _liveness.OnHeard();
        }

        if (!_linkToPeer.IsCut)
        {
            _peer._liveness.OnHeard();
        }
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            if (_hasEnded)
            {
                return;
            }

            // This stands for the tether: a machine that can be reached says that its process has ended.
            var hasPeerEnded = _peer._halted || (_peer._hasEnded && _peer._out.IsEmpty);
            if (_liveness.ToleratesSilence && hasPeerEnded && IsPeerReachable)
            {
                End(new TransportException(TransportError.ConnectionAborted, $"The process at {RemoteEndPoint} has ended."));
                _out.Dispose();
                return;
            }

            // Sends the PING before checking for idleness: if the clock jumped past both times, the missing PING must not close the
            // connection.
            if (_liveness.IsPingDue)
            {
                _liveness.OnPing();
                if (_out.IsEmpty)
                {
                    _out.Send(new Message(MessageKind.Ping, 0, 0));
                }
            }

            var silence = _liveness.Silence;
            if (_liveness.Check(silence) is not { } nextCheck)
            {
                End(new TransportException(
                    TransportError.ConnectionIdle, $"Nothing was received from {RemoteEndPoint} for {silence}."));
                _out.Dispose();
            }
            else
            {
                _liveness.Arm(nextCheck);
            }
        }
    }

    /// <summary>The other end was killed. This end learns that after a round trip, or when the link is back.</summary>
    private void OnPeerKilled()
    {
        if (!_hasEnded && !_halted && _liveness.ToleratesSilence)
        {
            _liveness.Arm(_linkToPeer.NextDelay() + _peer._linkToPeer.NextDelay());
        }
    }

    private void End(TransportException why)
    {
        if (_hasEnded)
        {
            return;
        }

        _hasEnded = true;
        _liveness.Dispose();
        _streams.End(why);
        _window.Clear();
        _end.Transport.Remove(this);
        Network.Resume((_closed, why), static s => s._closed.SetResult(s.why));
    }
}
