using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Runs the lifecycle of an <see cref="Configuration.InspectedHost"/>. If RpcNet can't start, the tool goes on.</summary>
internal sealed class InspectedLifecycle : IHostedLifecycleService, IAsyncDisposable
{
    private readonly ILogger _logger;
    private HostLifecycle? _lifecycle;

    public InspectedLifecycle(Func<HostLifecycle> create, ILogger logger)
    {
        _logger = logger;
        HostingLog.InspectedByTool(logger);
        try
        {
            _lifecycle = create();
        }
        catch (Exception e)
        {
            HostingLog.NotStartedForTool(logger, e.Message);
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken) => TryAsync(lifecycle => lifecycle.StartingAsync(cancellationToken));

    public Task StartAsync(CancellationToken cancellationToken) => TryAsync(lifecycle => lifecycle.StartAsync(cancellationToken));

    public Task StartedAsync(CancellationToken cancellationToken) => TryAsync(lifecycle => lifecycle.StartedAsync(cancellationToken));

    public Task StoppingAsync(CancellationToken cancellationToken) => _lifecycle?.StoppingAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => _lifecycle?.StoppedAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => _lifecycle?.DisposeAsync() ?? default;

    private async Task TryAsync(Func<HostLifecycle, Task> step)
    {
        try
        {
            if (_lifecycle is not null)
            {
                await step(_lifecycle).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // It isn't disposed, because the application's services may still use the node. The tool's process ends soon.
            _lifecycle = null;
            HostingLog.NotStartedForTool(_logger, e.Message);
        }
    }
}
