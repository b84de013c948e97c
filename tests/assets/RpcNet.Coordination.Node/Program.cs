using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using RpcNet.Coordination.Node;

// A member whose singleton writes to PostgreSQL. Its lease is in the database "Leases", or else with the quorum.
var builder = Host.CreateApplicationBuilder(args);
var rpc = builder.Services.AddRpcNet().AddClusterSingleton<Writer>().AddClusterTopic<Started>();
if (builder.Configuration["Leases"] is { } leases)
{
    rpc.AddPostgreSqlLeases(leases);
}

builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(builder.Configuration["Data"]!)).AddHostedService<Listener>();
await builder.Build().RunAsync();
