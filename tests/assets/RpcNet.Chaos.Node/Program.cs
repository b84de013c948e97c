using RpcNet.Chaos.Node;

// One end of the calls in ChaosTests. A line on the standard input stops the load, and the end of the input ends the
// process, so that nothing outlives an interrupted test run.
var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(static console =>
{
    console.SingleLine = true;
    console.TimestampFormat = "HH:mm:ss.fff ";
});
var role = builder.Configuration["Role"];
var target = builder.Configuration["Target"]!;
switch (role)
{
    case "server":
        builder.Services.AddRpcNet().AddService<IWork, Work>();
        break;
    case "client":
        builder.Services.AddRpcClient<IWork>(target);
        break;
    case "agent":
        builder.Services.AddRpcNet().AddService<IWork, Work>().AddAgent(target);
        break;
    case "hub":
        builder.Services.AddRpcNet().AddCluster().AcceptAgents();
        builder.Services.AddRpcClient<IWork>("agents:name=server");
        break;
    default:
        throw new InvalidOperationException("Set Role to server, client, agent or hub.");
}

await using var app = builder.Build();
if (role is "server" or "hub")
{
    app.MapRpcNetWebSocket("/rpc");
}

await app.StartAsync();
Console.WriteLine("ready");

var stop = Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning);
var end = stop.ContinueWith(
    static _ =>
    {
        Console.In.ReadToEnd();
        Environment.Exit(0);
    },
    TaskContinuationOptions.LongRunning);
if (role is "client" or "hub")
{
    var load = new Load(app.Services.GetRequiredService<IWork>());
    await load.RunAsync(new Random(app.Configuration.GetValue<int>("Seed")), stop);
    Console.WriteLine("done");
}

await end;
