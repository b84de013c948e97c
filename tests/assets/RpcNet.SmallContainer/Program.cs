// Runs a server with the memory limits of a container, and its callers. Prints a WorkloadResult as JSON.
//   <Workload as JSON> run <port> <web port>
using System.Globalization;
using System.Text.Json;
using RpcNet.SmallContainer;

MemoryReport.Start();
var workload = JsonSerializer.Deserialize<Workload>(args[0])!;
Environment.SetEnvironmentVariable("DOTNET_ENVIRONMENT", "Development");
Environment.SetEnvironmentVariable("RpcNet__Transport__Engine", workload.Engine);
switch (args[1..])
{
    case ["serve", var port, var webPort]:
        await Server.RunAsync(workload, port, webPort);
        break;
    case ["call", var address, var webPort, var index]:
        var load = workload.Loads[int.Parse(index, CultureInfo.InvariantCulture)];
        Console.WriteLine(JsonSerializer.Serialize(await Client.RunAsync(workload, load, address, webPort)));
        break;
    case ["run", var port, var webPort]:
        await using (var runner = new Runner(workload, port, webPort))
        {
            Console.WriteLine(JsonSerializer.Serialize(await runner.RunAsync()));
        }

        break;
    default:
        throw new ArgumentException("Program.cs lists the arguments.");
}
