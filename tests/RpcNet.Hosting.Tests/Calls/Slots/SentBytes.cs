using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Counts the bytes that hosts write to the streams that they open as clients.</summary>
internal sealed class SentBytes
{
    private long _count;

    public long Count => Volatile.Read(ref _count);

    /// <summary>Wraps the transport when the container is built, because the test cluster registers it last.</summary>
    public void Watch(HostApplicationBuilder builder) =>
        builder.ConfigureContainer(new DefaultServiceProviderFactory(), services =>
        {
            var inner = services.Last(static s => s.ServiceType == typeof(ITransport)).ImplementationInstance;
            services.AddSingleton<ITransport>(new Transport((ITransport)inner!, this));
        });

    private sealed class Transport(ITransport inner, SentBytes sent) : ITransport
    {
        public string Name => inner.Name;

        public bool CompletesOnCallersContext => inner.CompletesOnCallersContext;

        public ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken token) =>
            inner.ResolveAsync(name, token);

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken token) =>
            inner.ListenAsync(options, token);

        public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken token) =>
            new Connection(await inner.ConnectAsync(options, token).ConfigureAwait(false), sent);
    }

    private sealed class Connection(ITransportConnection inner, SentBytes sent) : ITransportConnection
    {
        public SslApplicationProtocol ApplicationProtocol => inner.ApplicationProtocol;

        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public IPEndPoint RemoteEndPoint => inner.RemoteEndPoint;

        public X509Certificate2? RemoteCertificate => inner.RemoteCertificate;

        public Task<TransportException> Closed => inner.Closed;

        public async ValueTask<ITransportStream> OpenStreamAsync(TransportStreamDirection direction, CancellationToken token) =>
            new CountedStream(await inner.OpenStreamAsync(direction, token).ConfigureAwait(false), sent);

        public ValueTask<ITransportStream> AcceptStreamAsync(CancellationToken token) => inner.AcceptStreamAsync(token);

        public ValueTask CloseAsync(long errorCode, CancellationToken token) => inner.CloseAsync(errorCode, token);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class CountedStream(ITransportStream inner, SentBytes sent) : ITransportStream
    {
        public long Id => inner.Id;

        public bool CanRead => inner.CanRead;

        public bool CanWrite => inner.CanWrite;

        public Task WritesClosed => inner.WritesClosed;

        public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token) => inner.ReadAsync(buffer, token);

        public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken token)
        {
            Interlocked.Add(ref sent._count, buffer.Length);
            return inner.WriteAsync(buffer, endStream, token);
        }

        public void AbortRead(long errorCode) => inner.AbortRead(errorCode);

        public void AbortWrite(long errorCode) => inner.AbortWrite(errorCode);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
