using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Systems;
using RpcNet.Hosting;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The main loop of a worker's process.</summary>
internal static class JobWorker
{
    public const string Command = "slots-worker";
    public const string CallerHeader = "caller";

    public static async Task<int> RunAsync()
    {
        var builder = LoadHost.CreateMember(new Ngtcp2Transport(), "worker", seeds: []);
        builder.Services.AddRpcNet().AddService<IJobs, Jobs>().AddCluster();
        builder.Services.Configure<RpcNetOptions>(
            static options => options.Server.CallerKey = static call => call.RequestMetadata[CallerHeader]);
        var host = builder.Build();
        await host.StartAsync();
        LineProtocol.Send(LineProtocol.Ready, host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port);
        await JobDeployment.AnswerAsync(static (word, _) => Answer(word));
        return 0;
    }

    private static void Answer(string word)
    {
        switch (word)
        {
            case LineProtocol.Hold:
                Jobs.Hold();
                LineProtocol.Send(word, true);
                break;
            case LineProtocol.Release:
                Jobs.Release();
                break;
        }
    }
}
