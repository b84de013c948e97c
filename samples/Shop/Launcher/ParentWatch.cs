namespace Shop.Launcher;

/// <summary>Stops a worker that <see cref="WorkerProcesses"/> started when the front end closes its standard input, or dies.</summary>
internal sealed class ParentWatch(IConfiguration configuration, IHostApplicationLifetime lifetime) : BackgroundService
{
    public const string Setting = "StopWithParent";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (configuration.GetValue<bool>(Setting))
        {
            // Reading the console blocks a thread, and can't be cancelled.
            await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning).WaitAsync(stoppingToken);
            lifetime.StopApplication();
        }
    }
}
