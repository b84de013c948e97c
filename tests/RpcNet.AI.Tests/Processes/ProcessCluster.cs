using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting;

namespace RpcNet.AI.Tests.Processes;

/// <summary>A cluster on loopback: this process calls, and each worker is a process of its own.</summary>
internal sealed class ProcessCluster : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-ai-");
    private readonly IHost _caller;
    private readonly string[] _settings;
    private readonly List<WorkerProcess> _workers = [];

    private ProcessCluster(string[] settings)
    {
        _settings = settings;
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Development" });
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = _folder.FullName;
        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcChatClient("cluster:model=count");
        _caller = builder.Build();
    }

    public IChatClient Client => _caller.Services.GetRequiredService<IChatClient>();

    /// <param name="workers">How many.</param>
    /// <param name="settings">Those of the workers, as "name=value".</param>
    public static async Task<ProcessCluster> StartAsync(int workers, params string[] settings)
    {
        var cluster = new ProcessCluster(settings);
        try
        {
            await cluster._caller.StartAsync();
            for (var i = 0; i < workers; i++)
            {
                cluster._workers.Add(cluster.Start(Ports.FindAddress()));
            }

            await cluster.ConnectAsync().WaitAsync(TimeSpan.FromMinutes(2));
            return cluster;
        }
        catch (Exception e)
        {
            var output = string.Join('\n', cluster._workers.Select(static w => w.Output));
            await cluster.DisposeAsync();
            throw new InvalidOperationException($"The workers didn't start. Their output was:\n{output}", e);
        }
    }

    /// <summary>Kills a worker, and starts another one at its address.</summary>
    public async Task ReplaceAsync(int worker)
    {
        await _workers[worker].DisposeAsync();
        _workers[worker] = Start(_workers[worker].Address);
    }

    public async ValueTask DisposeAsync()
    {
        await _caller.StopAsync();
        await ((IAsyncDisposable)_caller).DisposeAsync();
        foreach (var worker in _workers)
        {
            await worker.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    /// <summary>Makes the first call, as soon as the cold workers say that they're ready.</summary>
    private async Task ConnectAsync()
    {
        var membership = _caller.Services.GetRequiredService<IClusterMembership>();
        await membership.WaitForAsync(members => members.Count(static m => m.GetTag("starting") is null) == _workers.Count + 1);
        await Client.GetResponseAsync("1");
    }

    /// <summary>Starts a member. Its owner has to dispose it.</summary>
    public WorkerProcess Start(string address, params string[] settings) => WorkerProcess.Start(
        address, _folder.FullName, [$"RpcNet:Cluster:Seeds:0={_caller.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}", .. _settings, .. settings]);
}
