using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Membership;

/// <summary>Every connection attempt succeeds at once.</summary>
internal sealed class FakeTransport : ITransport
{
    private readonly List<FakeConnection> _dialled = [];

    /// <summary>An exception from disposing the connections, which is a defect.</summary>
    public Exception? Defect { get; init; }

    /// <summary>Whether new connections take no streams.</summary>
    public bool IsStalled { get; set; }

    /// <summary>What the connections say that they are.</summary>
    public TransportPath Path { get; set; } = TransportPath.Quic;

    public string Name => "fake";

    public async Task<FakeConnection> DialledAsync(int index)
    {
        await Eventually.True(() => Count > index, "the dial");
        lock (_dialled)
        {
            return _dialled[index];
        }
    }

    public int Count
    {
        get
        {
            lock (_dialled)
            {
                return _dialled.Count;
            }
        }
    }

    public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        var connection = new FakeConnection((IPEndPoint)options.EndPoint) { Defect = Defect, Path = Path, IsStalled = IsStalled };
        lock (_dialled)
        {
            _dialled.Add(connection);
        }

        return ValueTask.FromResult<ITransportConnection>(connection);
    }

    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Accepts everything and sends nothing.</summary>
internal sealed class FakeConnection(IPEndPoint remote) : ITransportConnection
{
    private readonly TaskCompletionSource<TransportException> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _opened;

    public TransportPath Path { get; init; } = TransportPath.Quic;

    public SslApplicationProtocol ApplicationProtocol => ClusterProtocol.Alpn;

    public IPEndPoint LocalEndPoint { get; } = new(IPAddress.Loopback, 7000);

    public IPEndPoint RemoteEndPoint => remote;

    public X509Certificate2? RemoteCertificate { get; init; }

    public Task<TransportException> Closed => _closed.Task;

    /// <summary>Streams opened here, one for each message.</summary>
    public int Opened => Volatile.Read(ref _opened);

    public bool IsStalled { get; init; }

    public void End(TransportError error) => _closed.TrySetResult(new TransportException(error, "It is over."));

    public async ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken cancellationToken = default)
    {
        if (IsStalled)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        }

        if (_closed.Task.IsCompleted)
        {
            throw new TransportException(TransportError.ConnectionAborted, "It is over.");
        }

        Interlocked.Increment(ref _opened);
        return new FakeStream { CanWrite = true };
    }

    /// <summary>What the peer opens; after it, nothing more.</summary>
    public Queue<ITransportStream> Incoming { get; } = new();

    /// <summary>An exception from the disposal, which is a defect.</summary>
    public Exception? Defect { get; init; }

    public async ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken cancellationToken = default) =>
        Incoming.TryDequeue(out var stream) ? stream : throw await _closed.Task.WaitAsync(cancellationToken);

    public ValueTask CloseAsync(long errorCode, CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        End(TransportError.Disposed);
        return Defect is null ? ValueTask.CompletedTask : ValueTask.FromException(Defect);
    }
}

/// <summary>Accepts everything that's written. Without content, reading from it fails.</summary>
internal sealed class FakeStream(byte[]? content = null) : ITransportStream
{
    private int _read;

    public long Id => 2;

    public bool CanRead => !CanWrite;

    /// <summary>Gossip has unidirectional streams, so one that a peer has opened can't be written.</summary>
    public bool CanWrite { get; init; }

    public Task WritesClosed => Task.CompletedTask;

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) 
    {
        if (content is null)
        {
            throw new InvalidOperationException("a defect");
        }

        var part = content.AsMemory(_read);
        part.CopyTo(buffer);
        _read = content.Length;
        return ValueTask.FromResult(part.Length);
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default) => ValueTask.CompletedTask;

    public void AbortRead(long errorCode)
    {
    }

    public void AbortWrite(long errorCode)
    {
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
