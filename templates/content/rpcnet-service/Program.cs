using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet;
using RpcNetService1;

// Serves; with --call NAME calls the server instead.
var builder = Host.CreateApplicationBuilder(args);
if (builder.Configuration["call"] is { } name)
{
    builder.Services.AddRpcClient<IGreeter>(builder.Configuration["RpcNet:Listen:Address"]);
    using var client = builder.Build();
    await client.StartAsync();
    try
    {
        var greeting = await client.Services.GetRequiredService<IGreeter>().GreetAsync(name);
        Console.WriteLine($"{RpcText.ToPrintable(greeting.Text)} (after {greeting.Before} others)");
        return 0;
    }
    catch (ReservedNameException e)
    {
        Console.Error.WriteLine($"'{RpcText.ToPrintable(e.Name)}' is reserved. Choose another name.");
        return 1;
    }
    catch (RpcFaultException e)
    {
        Console.Error.WriteLine($"{e.Status}: {RpcText.ToPrintable(e.Message)}");
        return 1;
    }
    finally
    {
        await client.StopAsync();
    }
}

builder.Services.AddSingleton<GreetingCounter>();
builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IGreeter, Greeter>().AddValidation();
return await RpcNetHost.RunAsync(builder.Build());
