using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RpcNet.Hosting.Tests.Lifecycle;

public enum Phase
{
    Starting,
    Start,
    Execute,
    Started,
    Stopping,
    Stop,
    Stopped,
    Dispose,
}

/// <summary>An application's hosted service that runs a test's code in each phase.</summary>
internal sealed class HookedService(Func<Phase, CancellationToken, Task> hook) : BackgroundService, IHostedLifecycleService, IAsyncDisposable
{
    /// <summary>Registers RpcNet and the service, in either order.</summary>
    public static void Add(IServiceCollection services, bool isFirst, Action addRpcNet, Func<IServiceProvider, Phase, CancellationToken, Task> hook)
    {
        if (!isFirst)
        {
            addRpcNet();
        }

        services.AddSingleton<IHostedService>(p => new HookedService((phase, token) => hook(p, phase, token)));
        if (isFirst)
        {
            addRpcNet();
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken) => hook(Phase.Starting, cancellationToken);

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await hook(Phase.Start, cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    public Task StartedAsync(CancellationToken cancellationToken) => hook(Phase.Started, cancellationToken);

    public Task StoppingAsync(CancellationToken cancellationToken) => hook(Phase.Stopping, cancellationToken);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await hook(Phase.Stop, cancellationToken);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => hook(Phase.Stopped, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        Dispose();
        await hook(Phase.Dispose, CancellationToken.None);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => hook(Phase.Execute, stoppingToken);
}
