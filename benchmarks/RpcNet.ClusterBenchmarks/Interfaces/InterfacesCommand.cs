using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Cluster;
using RpcNet.Hosting;

namespace RpcNet.ClusterBenchmarks.Interfaces;

/// <summary>What a filter, a token and a topic cost beside a plain call. Two members run in this process.</summary>
internal static class InterfacesCommand
{
    private const int Callers = 16;
    private const int WarmUpRounds = 6;
    private const int Rounds = 7;

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(250);

    public static async Task<int> RunAsync()
    {
        using var key = RSA.Create(2048);
        var signing = new SigningCredentials(new RsaSecurityKey(key), SecurityAlgorithms.RsaSha256);
        var token = new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor { Issuer = "login", Audience = "shipments", SigningCredentials = signing });
        using var server = await StartAsync(seed: null, rpc => rpc.AddService<IShipments, Shipments>().AddJwtBearer(o =>
            o.TokenValidationParameters = new() { ValidIssuer = "login", ValidAudience = "shipments", IssuerSigningKey = signing.Key }));
        var address = $"{server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}";
        using var client = await StartAsync(address, rpc =>
        {
            rpc.Services.AddRpcClient<IShipments>(address, "plain");
            rpc.Services.AddRpcClient<IShipments>(address, "filter").AddFilter(new TenantFilter());
            rpc.Services.AddRpcClient<IShipments>(address, "token").AddFilter(new TenantFilter())
                .AddBearerToken((_, _) => ValueTask.FromResult(token));
        });

        var topic = client.Services.GetRequiredService<IClusterTopic<Shipment>>();
        using var arrived = new SemaphoreSlim(0);
        using var stop = new CancellationTokenSource();
        var reading = SubscribeAsync(server.Services.GetRequiredService<IClusterTopic<Shipment>>(), arrived, stop.Token);
        Func<Shipment, Task>[] ways = [Call("plain"), Call("filter"), Call("token"), PublishAsync];

        Console.WriteLine("Processor time of both members in µs");
        Console.WriteLine("Parcels       call   with a filter   and a token   topic message");
        foreach (var parcels in (int[])[1, 50, 2000])
        {
            var times = await CompareAsync(ways, Shipment.Create(parcels));
            Console.WriteLine($"{parcels,7} {times[0],10:0.0} {times[1],15:0.0} {times[2],13:0.0} {times[3],15:0.0}");
        }

        await stop.CancelAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.StopAsync();
        await server.StopAsync();
        return 0;

        Func<Shipment, Task> Call(string name) => client.Services.GetRequiredKeyedService<IShipments>(name).EchoAsync;

        async Task PublishAsync(Shipment shipment)
        {
            await topic.PublishAsync(shipment);
            await arrived.WaitAsync();
        }
    }

    private static async Task<IHost> StartAsync(string? seed, Action<IRpcNetBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder(["--environment=Development", "--RpcNet:Listen:Address=127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        configure(builder.Services.AddRpcNet().AddCluster(o => o.Seeds = seed is null ? [] : [seed]).AddClusterTopic<Shipment>());
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task SubscribeAsync(IClusterTopic<Shipment> topic, SemaphoreSlim arrived, CancellationToken stop)
    {
        await foreach (var item in topic.SubscribeAsync(stop))
        {
            if (!item.IsGap)
            {
                arrived.Release();
            }
        }
    }

    /// <summary>The ways take turns. Returns the median of each.</summary>
    private static async Task<double[]> CompareAsync(Func<Shipment, Task>[] ways, Shipment shipment)
    {
        var times = ways.Select(static _ => new List<double>()).ToArray();
        for (var round = 0; round < WarmUpRounds + Rounds; round++)
        {
            foreach (var (index, way) in ways.Index())
            {
                times[index].Add(await MeasureAsync(way, shipment));
            }
        }

        return [.. times.Select(static t => t.Skip(WarmUpRounds).Order().ElementAt(Rounds / 2))];
    }

    private static async Task<double> MeasureAsync(Func<Shipment, Task> way, Shipment shipment)
    {
        var before = Environment.CpuUsage.TotalTime;
        var window = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var count = 0;
            for (; window.Elapsed < Window; count++)
            {
                await way(shipment);
            }

            return count;
        }));
        return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / counts.Sum();
    }

    private sealed class TenantFilter : IRpcFilter
    {
        public async ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            context.RequestMetadata.Add("tenant", "leeds");
            await next(context);
        }
    }
}
