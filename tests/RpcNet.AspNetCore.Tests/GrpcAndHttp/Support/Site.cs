using System.Collections.Concurrent;
using System.Net;
using Grpc.Net.Client;
using Grpc.Net.Client.Web;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

/// <summary>A web application on loopback, with a port for HTTP/1.1 and one for HTTP/2. Its RpcNet is a member on the seed's network.</summary>
internal sealed class Site : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly ConcurrentQueue<GrpcChannel> _channels = new();

    private Site(WebApplication application, LogCollector log)
    {
        (_application, Log) = (application, log);
        var ports = application.Urls.Select(static url => new Uri(url)).ToList();
        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 }) { BaseAddress = ports[0] };
        Http2Address = ports[1];
        Grpc = OpenGrpcChannel();
        GrpcWeb = GrpcChannel.ForAddress(ports[0], new GrpcChannelOptions { HttpHandler = new GrpcWebHandler(new SocketsHttpHandler { UseProxy = false }), HttpVersion = HttpVersion.Version11 });
    }

    public IServiceProvider Services => _application.Services;

    public HttpClient Http { get; }

    public Uri Http2Address { get; }

    public GrpcChannel Grpc { get; }

    public GrpcChannel GrpcWeb { get; }

    internal LogCollector Log { get; }

    public static async Task<Site> StartAsync(RpcTestHost seed, string environment, Action<WebApplicationBuilder> configure, Action<WebApplication> map)
    {
        var log = new LogCollector();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Configuration.AddInMemoryCollection();
        builder.Logging.AddProvider(log);
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0, static port => port.Protocols = HttpProtocols.Http1);
            kestrel.Listen(IPAddress.Loopback, 0, static port => port.Protocols = HttpProtocols.Http2);
        });
        configure(builder);
        seed.Join(builder.Services);
        var application = builder.Build();
        try
        {
            map(application);
            await application.StartAsync(TestContext.Current.CancellationToken);
            return new Site(application, log);
        }
        catch
        {
            await application.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a channel with connections of its own, which lives as long as the site.</summary>
    public GrpcChannel OpenGrpcChannel()
    {
        var channel = GrpcChannel.ForAddress(Http2Address, new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true },
            UnsafeUseInsecureChannelCallCredentials = true,
        });
        _channels.Enqueue(channel);
        return channel;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        _channels.ToList().ForEach(static channel => channel.Dispose());
        GrpcWeb.Dispose();
        await _application.StopAsync(CancellationToken.None);
        await _application.DisposeAsync();
    }
}
