using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Batching;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>A running cluster: the results of calls, its routes and its metrics.</summary>
internal static class ClusterProbe
{
    public static async Task RunAsync()
    {
        using var metrics = new MetricsRecorder();
        var director = await Node.StartAsync(static rpc => rpc.AddCluster().AddDirector().AddHealthService());
        var worker = await Node.StartAsync(static rpc => rpc.AddCluster(), $"Cluster:Seeds:0={director.Address}", "Cluster:Tags:role=worker");
        var tcpOnly = await Node.StartAsync(settings: "Transport:Engine=Tcp");
        foreach (var target in (string[])[worker.Address, tcpOnly.Address, "cluster:role=worker", $"director:{director.Address}?role=worker"])
        {
            await CallAsync(director.Connect<IOrders>(target));
        }

        await AddFaultAsync(director.Connect<IAdmin>(tcpOnly.Address).WatchAsync(new()).FirstAsync().AsTask());
        await using var batcher = new RpcBatcher<int, int>(static (requests, _) => new(requests));
        await batcher.InvokeAsync(1);
        await AddRoutesAsync(director);
        await metrics.CollectUntilAsync("rpcnet.cluster.phi");
    }

    private static async Task CallAsync(IOrders orders)
    {
        await orders.ClearAsync();
        Facts.Add("call", await orders.PlaceAsync(await orders.FindAsync(7)));
        Facts.Add("call", $"sum {await orders.SumAsync(orders.ListAsync(4))}");
        Facts.Add("call", string.Join(' ', await orders.LabelAsync("#", orders.ListAsync(3, received: 1)).ToListAsync()));
        Facts.Add("call", $"{(await orders.ExtendAsync(new() { Seconds = 4 })).Seconds} s");
        await AddFaultAsync(orders.FailAsync((int)RpcStatusCode.Internal));
    }

    private static async Task AddFaultAsync(Task call)
    {
        try
        {
            await call;
            Facts.Add("call", "no fault");
        }
        catch (RpcFaultException fault)
        {
            Facts.Add("call", $"fault {fault.Status}");
        }
    }

    private static async Task AddRoutesAsync(Node member)
    {
        IEndpointRouteBuilder routes = member.Application;
        routes.MapRpcNetDashboard();
        foreach (var endpoint in routes.DataSources.SelectMany(static source => source.Endpoints).Cast<RouteEndpoint>())
        {
            foreach (var method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [])
            {
                Facts.Add("route", $"{method} {endpoint.RoutePattern.RawText}");
            }
        }

        var description = System.Text.Json.JsonElement.Parse(await Tool.RunAsync($"describe {member.Address} --json"));
        foreach (var method in description.GetProperty("methods").EnumerateArray())
        {
            Facts.Add("route", $"{method.GetProperty("kind")} {method.GetProperty("name")}");
        }
    }
}
