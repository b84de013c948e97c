using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.AI.Worker;

/// <summary>Asks two workers for several answers at once, and prints how many are whole.</summary>
internal static class Caller
{
    public static async Task<int> RunAsync(HostApplicationBuilder builder, int answers)
    {
        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcChatClient("cluster:model=count");
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IClusterMembership>().WaitForAsync(static members => members.Count(static m => m.Tags.ContainsKey("model")) == 2);
        var whole = await Task.WhenAll(Enumerable.Range(100, answers).Select(async count =>
        {
            var text = "";
            await foreach (var update in host.Services.GetRequiredService<IChatClient>().GetStreamingResponseAsync($"{count}"))
            {
                text += update.Text;
                if (text == "1 2 3 ")
                {
                    Console.WriteLine("begun");
                }
            }

            return text == CountingModel.CountTo(count);
        }));
        Console.WriteLine($"answers: {whole.Count(static isWhole => isWhole)} whole");
        await host.StopAsync();
        return 0;
    }
}
