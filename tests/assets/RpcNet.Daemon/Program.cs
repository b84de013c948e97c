using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Daemon;

// A system service as in docs/operate/linux.md, in one of the roles of docs/run-a-cluster/agents.md.
var builder = Host.CreateApplicationBuilder(args);
builder.Logging.AddSimpleConsole(static o => o.SingleLine = true)
    .AddFilter("RpcNet", LogLevel.Warning)
    .AddFilter("RpcNet.Agents", LogLevel.Information)
    .AddFilter("RpcNet.Daemon", LogLevel.Information);
builder.Services.AddSystemd();
var rpc = builder.Services.AddRpcNet();
switch (builder.Configuration["Role"])
{
    case "hub":
        rpc.AcceptAgents(static accepted => accepted.AllowedTags["*"] = "role=worker");
        break;
    case "agent":
        rpc.AddService<ITasks, Tasks>().AddAgent(builder.Configuration["Hubs"]!, static agent => agent.Tags["role"] = "worker");
        break;
    case "caller":
        rpc.AddCluster();
        builder.Services.AddRpcClient<ITasks>("agents:role=worker");
        builder.Services.AddHostedService<Caller>();
        break;
    default:
        throw new InvalidOperationException("Set Role to hub, agent or caller.");
}

return await RpcNetHost.RunAsync(builder.Build());
