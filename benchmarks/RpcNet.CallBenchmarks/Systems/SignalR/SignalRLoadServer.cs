using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>A SignalR hub with MessagePack on Kestrel, over WebSockets and TLS, without filters or metrics listeners.</summary>
/// <remarks>By default a hub runs one call of a connection at a time. For handlers that never wait, that's its fastest setting.</remarks>
internal sealed class SignalRLoadServer : LoadServer
{
    private WebApplication? _application;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(identity)));
        builder.Services.AddSignalR(static hubs => hubs.MaximumReceiveMessageSize = RpcNetLoadServer.Limits.MessageBytes).AddMessagePackProtocol();
        _application = builder.Build();
        _application.MapHub<EchoHub>("/echo");
        await _application.StartAsync();
        return new Uri(_application.Urls.First()).Port;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_application is not null)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            await _application.StopAsync(limit.Token);
            await _application.DisposeAsync();
        }
    }

    internal sealed class EchoHub : Hub
    {
        public EchoMessage Unary(EchoMessage message) => message;

        public Order Order(Order order) => order;
    }
}
