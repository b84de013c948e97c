using Calculator;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet;

// Server and client share a process here, so that one command shows both. The calls go over the network all the same.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<ICalculator, CalculatorService>();
builder.Services.AddRpcClient<ICalculator>(builder.Configuration["RpcNet:Listen:Address"]);
using var host = builder.Build();
await host.StartAsync();
var calculator = host.Services.GetRequiredService<ICalculator>();

Console.WriteLine($"2 + 3 = {await calculator.AddAsync(2, 3)}");
Console.WriteLine($"1 / 4 = {await calculator.DivideAsync(1, 4)}");
Console.WriteLine($"There are {await calculator.CountPrimesAsync(1000)} primes below 1000.");

// An error has a status, by which the caller decides what to do, and a message for people.
try
{
    await calculator.DivideAsync(1, 0);
}
catch (RpcFaultException e) when (e.Status == RpcStatusCode.InvalidArgument)
{
    Console.WriteLine($"1 / 0: {e.Status}: {RpcText.ToPrintable(e.Message)}");
}

// With a deadline, the caller doesn't wait longer than that, and the server stops working.
try
{
    await calculator.WithTimeout(TimeSpan.FromSeconds(1)).CountPrimesAsync(int.MaxValue);
}
catch (RpcFaultException e) when (e.Status == RpcStatusCode.DeadlineExceeded)
{
    Console.WriteLine($"Primes below {int.MaxValue}: {e.Status}: {RpcText.ToPrintable(e.Message)}");
}

await host.StopAsync();
