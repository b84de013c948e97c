using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AspNetCore.WebSockets;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.WebSockets;

/// <summary>Presents the real route, on Kestrel, and the real client as an engine, so that the engines' suites can run.</summary>
internal sealed class WebSocketTransport(HttpProtocols protocols) : ITransport
{
    private readonly TcpTransport _engine = new();

    public string Name => "WebSocket";

    public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default) =>
        new WebSocketEndPoint(new Uri($"ws://{HostPort.Format(options.EndPoint)}/rpc"), _engine).ConnectAsync(options, cancellationToken);

    public async ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.Configure<HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(options.EndPoint, port => port.Protocols = protocols));
        var application = builder.Build();
        var listener = new Listener(application, _engine, options);
        var route = new WebSocketRoute(listener.ServeAsync, new LocalHost(), Timeout.InfiniteTimeSpan, TimeProvider.System);
        application.UseWebSockets().Run(route.HandleAsync);
        try
        {
            await application.StartAsync(cancellationToken);
        }
        catch (Exception e) when (e.GetBaseException() is SocketException refusal)
        {
            await application.DisposeAsync();
            throw BindErrors.Create("TCP", options.EndPoint, refusal);
        }

        listener.LocalEndPoint = new IPEndPoint(options.EndPoint.Address, new Uri(application.Urls.Single()).Port);
        return listener;
    }

    private sealed class Listener(WebApplication application, TcpTransport engine, TransportListenerOptions options) : ITransportListener
    {
        private readonly Channel<ITransportConnection> _ready = Channel.CreateBounded<ITransportConnection>(options.Backlog);

        public IPEndPoint LocalEndPoint { get; set; } = null!;

        public async Task ServeAsync(Carrier carrier)
        {
            if (await engine.AcceptAsync(carrier, options, application.Lifetime.ApplicationStopping) is TcpConnection connection)
            {
                await (_ready.Writer.TryWrite(connection) ? connection.Closed : connection.RefuseAsync().AsTask());
                await connection.DisposeAsync();
            }
        }

        public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                return await _ready.Reader.ReadAsync(cancellationToken);
            }
            catch (ChannelClosedException)
            {
                throw new TransportException(TransportError.Disposed, "The listener was disposed.");
            }
        }

        public async ValueTask DisposeAsync()
        {
            if (_ready.Writer.TryComplete())
            {
                // The port closes now. Kestrel then waits for the accepted connections, which outlive a listener.
                _ = StopAsync();
                await foreach (var waiting in _ready.Reader.ReadAllAsync())
                {
                    await waiting.DisposeAsync();
                }
            }
        }

        private async Task StopAsync()
        {
            await application.StopAsync();
            await application.DisposeAsync();
        }
    }
}
