using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;
using RpcNet.Filters;

namespace ClusterTutorial;

public static class Client
{
    public static void Configure(HostApplicationBuilder builder)
    {
        var director = builder.Configuration["DIRECTOR_ADDR"] ?? Director.DefaultAddress;
        builder.Services.AddRpcClient<ICompute>($"director:{director}?role=worker")
            .AddFilter<RpcLoggingFilter>();
        builder.Services.AddHostedService<TaskSender>();
    }
}

public sealed class TaskSender(ICompute compute, TimeProvider time, ILogger<TaskSender> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var options = new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(10) };
        var workers = compute.WithCallOptions(options);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        for (var number = 1; await timer.WaitForNextTickAsync(stoppingToken); number++)
        {
            var taskId = $"task-{number}";
            logger.LogInformation("📤 Sending task: {TaskId}", taskId);
            try
            {
                var result = await workers.ProcessTaskAsync(taskId, [1, 2, 3], stoppingToken);
                var label = RpcText.ToPrintable(result.WorkerLabel);
                logger.LogInformation("✅ Task {TaskId} completed by worker: {Label}", taskId, label);
            }
            catch (RpcFaultException e)
            {
                logger.LogWarning("❌ Task {TaskId} failed: {Message}", taskId, RpcText.ToPrintable(e.Message));
            }
        }
    }
}
