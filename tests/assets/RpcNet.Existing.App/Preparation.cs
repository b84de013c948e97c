using RpcNet;
using RpcNet.Hosting;

namespace ExistingApp;

/// <summary>If its settings ask for that, it fetches the certificates, calls the catalog, and calls the host's own address.</summary>
internal sealed class Preparation(IConfiguration settings, ICatalog catalog, IRpcChannelFactory channels) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (settings["Vault"] is { } vault)
        {
            Directory.Move(vault, Path.GetDirectoryName(settings["RpcNet:Certificates:Path"])!);
        }

        return Task.CompletedTask;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (settings.GetValue<bool>("NeedsMembers"))
        {
            await catalog.GetNameAsync(cancellationToken);
        }

        if (settings["Vault"] is not null)
        {
            await catalog.GetNameAsync(cancellationToken);
            await using var own = channels.Create(settings["RpcNet:Listen:Address"]!);
            await own.CreateClient<IWarmUp>().RunAsync([1], cancellationToken);
        }
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
