using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>RpcNet's server as applications host it, with everything on: a DI scope a call, a filter, metrics with a listener.</summary>
internal sealed class RpcNetLoadServer(ITransport transport, bool isWorker = false) : LoadServer
{
    /// <summary>Room for 4 MiB of payload and what surrounds it.</summary>
    public static readonly RpcLimits Limits = new() { MessageBytes = 8 << 20 };

    private static readonly Lazy<MeterListener> Metrics = new(StartMeterListener);

    private IHost? _host;

    public override async Task<int> StartAsync(X509Certificate2 identity)
    {
        ListenToMetrics();
        var builder = isWorker ? LoadHost.CreateMember(transport, "worker", seeds: []) : LoadHost.Create(transport);
        Configure(builder, isWorker ? null : identity);
        builder.Services.AddSingleton<TimingFilter>();
        var rpc = builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IEcho, EchoService>().AddFilter<TimingFilter>();
        if (isWorker)
        {
            rpc.AddCluster();
        }

        _host = builder.Build();
        await _host.StartAsync();
        return _host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await LoadHost.StopAsync(_host);
        }
    }

    /// <param name="builder">The host.</param>
    /// <param name="identity">The certificate of a server for anonymous callers; null for a member.</param>
    internal static void Configure(IHostApplicationBuilder builder, X509Certificate2? identity)
    {
        builder.Configuration["RpcNet:Server:MaxMessageBytes"] = $"{Limits.MessageBytes}";
        if (identity is not null)
        {
            builder.Services.AddSingleton<IRpcCertificates>(new LoadCertificates(identity));
            builder.Configuration["RpcNet:Authorization:AllowAnonymous"] = "true"; // as the servers of the other systems do
        }
    }

    /// <summary>Listens to all instruments of RpcNet, as an exporter does: without a listener, metrics cost nothing.</summary>
    /// <remarks>The servers and clients of a process share one listener, because every listener adds to the cost of every call.</remarks>
    internal static void ListenToMetrics() => _ = Metrics.Value;

    private static MeterListener StartMeterListener()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name.StartsWith("RpcNet", StringComparison.Ordinal))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<double>(static (_, _, _, _) => { });
        listener.SetMeasurementEventCallback<long>(static (_, _, _, _) => { });
        listener.SetMeasurementEventCallback<int>(static (_, _, _, _) => { });
        listener.Start();
        return listener;
    }
}
