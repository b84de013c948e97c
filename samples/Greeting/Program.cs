using Greeting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet;
using RpcNet.Hosting;

var builder = Host.CreateApplicationBuilder(args);
if (builder.Configuration["greet"] is not { } name)
{
    // The server: it listens at the address in appsettings.json until you press Ctrl+C.
    builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IGreeter, Greeter>();
    return await RpcNetHost.RunAsync(builder.Build());
}

try
{
    // The client.
    await using var channel = await RpcClient.ConnectAsync(builder.Configuration["RpcNet:Listen:Address"]!);
    Console.WriteLine(RpcText.ToPrintable(await channel.CreateClient<IGreeter>().GreetAsync(name)));
    return 0;
}
catch (RpcFaultException e)
{
    Console.Error.WriteLine($"{e.Status}: {RpcText.ToPrintable(e.Message)}");
    return 1;
}
