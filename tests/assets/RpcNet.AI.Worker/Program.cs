using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AI.Worker;
using RpcNet.Hosting;

// A worker with the model "count", for tests that kill processes. Its settings are arguments, such as --RpcNet:Listen:Address=127.0.0.1:61000,
// --Deterministic=true and --Pace=50, the milliseconds that a word takes. With --Ask=12, it's a caller instead.
var builder = Host.CreateApplicationBuilder(args);
if (builder.Configuration["Ask"] is { } answers)
{
    return await Caller.RunAsync(builder, int.Parse(answers, CultureInfo.InvariantCulture));
}

var pace = TimeSpan.FromMilliseconds(int.Parse(builder.Configuration["Pace"] ?? "50", CultureInfo.InvariantCulture));
builder.Services.AddRpcNet().AddCluster().AddChatClient(
    "count",
    services => new CountingModel("worker", services.GetRequiredService<TimeProvider>()) { Pace = pace },
    options => options.IsDeterministic = builder.Configuration["Deterministic"] == "true");
return await RpcNetHost.RunAsync(builder.Build());
