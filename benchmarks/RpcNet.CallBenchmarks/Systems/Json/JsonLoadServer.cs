using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The echo service as JSON on Kestrel with TLS: by MapRpcService, or by minimal API endpoints with the same paths and JSON.</summary>
internal sealed class JsonLoadServer(bool usesRpcNet) : LoadServer
{
    private WebApplication? _application;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(identity)));
        builder.Services.AddTransient<EchoService>();
        if (usesRpcNet)
        {
            RpcNetLoadServer.Configure(builder, identity);
            builder.Services.AddRpcNet(static o => o.Listen.Address = "127.0.0.1:0").AddService<IEcho, EchoService>();
        }

        _application = builder.Build();
        if (usesRpcNet)
        {
            _application.MapRpcService<IEcho>();
        }
        else
        {
            _application.MapPost(JsonLoadClient.UnaryPath, static (UnaryArguments arguments, EchoService echo, CancellationToken token) => echo.UnaryAsync(arguments.Message, token));
            _application.MapPost(JsonLoadClient.OrderPath, static (OrderArguments arguments, EchoService echo, CancellationToken token) => echo.OrderAsync(arguments.Order, token));
        }

        await _application.StartAsync();
        return new Uri(_application.Urls.First()).Port;
    }

    public override ValueTask DisposeAsync() => _application?.DisposeAsync() ?? default;

    internal sealed record UnaryArguments(EchoMessage Message);

    internal sealed record OrderArguments(Order Order);
}
