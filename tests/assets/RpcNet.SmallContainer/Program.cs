// A server and its slow peers. Start either one with the memory limits of a small container.
//   serve <port>
//   call <address> <clients> <calls> <seconds to wait> <kind>...
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet;
using RpcNet.Hosting;
using RpcNet.SmallContainer;

MemoryReport.Start();
if (args[0] == "serve")
{
    var builder = Host.CreateApplicationBuilder();
    builder.Services.AddRpcNet(o => o.Listen.Address = $"127.0.0.1:{args[1]}").AddService<ITransfers, Transfers>();
    return await RpcNetHost.RunAsync(builder.Build());
}

var numbers = Array.ConvertAll(args[2..5], static a => int.Parse(a, CultureInfo.InvariantCulture));
List<ITransfers> clients = [];
while (clients.Count < numbers[0])
{
    clients.Add((await RpcClient.ConnectAsync(args[1])).CreateClient<ITransfers>());
}

var wait = TimeSpan.FromSeconds(numbers[2]);
foreach (var kind in args[5..])
{
    var calls = Task.WhenAll(Enumerable.Range(0, numbers[1]).Select(i => Load.CallAsync(clients[i % clients.Count], kind, wait)));

    // A small call of a heavy caller must work throughout.
    while (await Task.WhenAny(calls, Task.Delay(200)) != calls)
    {
        await clients[0].ReportAsync();
    }

    var outcomes = string.Join(' ', (await calls).Order().CountBy(static o => o).Select(static o => $"{o.Key}={o.Value}"));
    Console.WriteLine($"{kind} | {outcomes} | server {await clients[0].ReportAsync()} | client {MemoryReport.Create()}");
}

return 0;
