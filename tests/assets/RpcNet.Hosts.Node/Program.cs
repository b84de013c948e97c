using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Mvc;
using RpcNet.Cluster;
using RpcNet.Hosts.Node;

// The application of docs/operate/kubernetes.md: a worker that also calls the others, with health checks over HTTP. Settings come from the
// environment alone. It ends with its standard input, so that nothing outlives an interrupted test run.
var builder = WebApplication.CreateSlimBuilder(args);

// It also stands for the three images of that page's deployments with several roles.
switch (builder.Configuration["Image"])
{
    case "orders-director":
        builder.Services.AddRpcNet().AddCluster().AddDirector();
        break;
    case "orders-worker":
        builder.Services.AddRpcNet().AddService<IOrders, Orders>().AddCluster();
        break;
    case "orders-web":
        builder.Services.AddRpcClient<IOrders>();
        break;
    default:
        builder.Services.AddRpcNet().AddService<IOrders, Orders>().AddCluster(Configure).AddHealthService();
        builder.Services.AddRpcClient<IOrders>("cluster:role=worker");
        break;
}

builder.Services.AddHealthChecks().AddRpcNet();
builder.Services.AddSingleton<Load>();
builder.Services.AddHostedService(static p => p.GetRequiredService<Load>());

var app = builder.Build();
app.MapHealthChecks("/healthz/live", new() { Predicate = _ => false });
app.MapHealthChecks("/healthz/ready", new() { Predicate = check => check.Tags.Contains("rpcnet"), ResponseWriter = DescribeAsync });
app.MapGet("/members", ([FromServices] IClusterMembership cluster) => new { Ids = cluster.Members.Select(m => m.Id.Value), cluster.HasQuorum });
app.MapDelete("/members/{id}", async (string id, [FromServices] IClusterMembership cluster) => await cluster.RemoveFailedAsync(new NodeId(id)));
app.MapGet("/first-calls/{server}", FirstCalls.MeasureAsync);
app.MapGet("/calls", (Load load) => load.Calls);

_ = Task.Factory.StartNew(
    () =>
    {
        while (Console.In.ReadLine() is not null)
        {
        }

        Environment.Exit(1);
    },
    TaskCreationOptions.LongRunning);
return await RpcNetHost.RunAsync(app);

void Configure(ClusterOptions options)
{
    options.Tags["role"] = "worker";
}

static Task DescribeAsync(HttpContext context, Microsoft.Extensions.Diagnostics.HealthChecks.HealthReport report) =>
    context.Response.WriteAsync(string.Join("; ", report.Entries.Select(static e => $"{e.Key} {e.Value.Status}: {e.Value.Description}")));
