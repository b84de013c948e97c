using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RpcNet.ClusterNode;

/// <summary>
/// An ordinary host that serves and calls <see cref="ISlowWork"/>, with settings from the environment. Its commands are hold, download, echo,
/// block, release and starve SECONDS. A call prints "NAME ended: ok" or its error.
/// </summary>
internal static class SlowWorkHost
{
    public static void Run(string role, string target)
    {
        var builder = Host.CreateApplicationBuilder();
        var rpc = builder.Services.AddRpcNet().AddService<ISlowWork, SlowWork>();
        if (target.StartsWith("cluster:", StringComparison.Ordinal))
        {
            rpc.AddCluster(o => o.Tags["role"] = role);
        }

        builder.Services.AddRpcClient<ISlowWork>(target);
        using var host = builder.Build();
        host.Start();
        Output.Write("host runs");
        while (Console.In.ReadLine()?.Split(' ') is [var command, .. var rest])
        {
            switch (command)
            {
                case "release":
                    SlowWork.Released.SetResult();
                    break;
                case "starve":
                    Starvation.Run(TimeSpan.FromSeconds(double.Parse(rest[0], CultureInfo.InvariantCulture)));
                    Output.Write("starve ended");
                    break;
                default:
                    var options = new RpcCallOptions { Timeout = TimeSpan.FromMinutes(30), WaitForReady = true };
                    _ = CallAsync(host.Services.GetRequiredService<ISlowWork>().WithCallOptions(options), command);
                    break;
            }
        }
    }

    private static async Task CallAsync(ISlowWork work, string name)
    {
        try
        {
            await (name switch
            {
                "hold" => work.HoldAsync().AsTask(),
                "download" => ReadAsync(name, work.DownloadAsync()),
                "echo" => ReadAsync(name, work.EchoAsync(SlowWork.ProduceAsync())),
                "block" => Task.WhenAll(Enumerable.Range(0, 100).Select(_ => work.BlockAsync().AsTask())),
                _ => throw new InvalidOperationException($"'{name}' isn't a command."),
            });
            Output.Write($"{name} ended: ok");
        }
        catch (Exception e)
        {
            Output.Write($"{name} ended: {(e as RpcFaultException)?.Status} {e.Message}");
        }
    }

    private static async Task ReadAsync(string name, IAsyncEnumerable<byte[]> items)
    {
        var count = 0;
        await foreach (var _ in items)
        {
            if (++count == 10)
            {
                Output.Write($"{name} began");
            }
        }
    }
}
