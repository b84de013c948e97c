using Serilog;
using Shop.Inventory;
using Shop.Launcher;
using Shop.Orders;
using Shop.Web;

var role = new ConfigurationBuilder().AddCommandLine(args).Build()["Role"] ?? "web";
var host = role switch
{
    "web" => CreateFrontEnd(),
    OrdersWorker.Role => CreateWorker(OrdersWorker.Configure),
    InventoryWorker.Role => CreateWorker(InventoryWorker.Configure),
    _ => null,
};
if (host is null)
{
    Console.Error.WriteLine($"Unknown role '{role}'. Use --Role=web, --Role=orders or --Role=inventory.");
    return 2;
}

return await RpcNetHost.RunAsync(host);

IHost CreateFrontEnd()
{
    var builder = WebApplication.CreateBuilder(args);
    AddLogging(builder);

    // Services stop in reverse order, so the jobs are cancelled before the workers stop.
    builder.Services.AddHostedService<WorkerProcesses>();
    FrontEnd.Configure(builder);
    var app = builder.Build();
    FrontEnd.Map(app);
    return app;
}

IHost CreateWorker(Action<IHostApplicationBuilder> configure)
{
    var builder = Host.CreateApplicationBuilder(args);
    AddLogging(builder);
    configure(builder);
    builder.Services.AddHostedService<ParentWatch>();
    return builder.Build();
}

void AddLogging(IHostApplicationBuilder builder) => builder.Services.AddSerilog(
    log => log.ReadFrom.Configuration(builder.Configuration).Enrich.WithProperty("Process", $"{role} {Environment.ProcessId}"));
