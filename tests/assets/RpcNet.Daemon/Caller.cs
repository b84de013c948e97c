using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RpcNet.Daemon;

/// <summary>Sends a task every second, and logs each outcome.</summary>
internal sealed class Caller(ITasks agents, ILogger<Caller> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var number = 1; !stoppingToken.IsCancellationRequested; number++)
        {
            try
            {
                await agents.WithTimeout(TimeSpan.FromSeconds(30)).ProcessAsync(number, stoppingToken);
                logger.LogInformation("Task {Number} was completed by an agent", number);
            }
            catch (RpcFaultException e)
            {
                logger.LogWarning("No worker took task {Number}: {Message}", number, e.Message);
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }
}
