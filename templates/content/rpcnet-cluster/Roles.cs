using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;
using RpcNet.Cluster;

namespace RpcNetCluster1;

/// <summary>What each role consists of: called by Program, and by tests with RpcTestCluster.</summary>
internal static class Roles
{
    /// <exception cref="ArgumentException">The role is unknown.</exception>
    public static void Configure(HostApplicationBuilder builder)
    {
        var settings = builder.Configuration.GetSection("RpcNet");
        switch (builder.Configuration["role"])
        {
            case "director":
                builder.Services.AddRpcNet(settings).AddCluster(o => o.Tags["role"] = "director").AddDirector();
                break;
            case "worker":
                builder.Services.AddRpcNet(settings).AddService<IWork, Work>().AddValidation().AddCluster(o => o.Tags["role"] = "worker");
                break;
            case "client":
                builder.Services.AddRpcClient<IWork>();
                builder.Services.AddHostedService<Caller>();
                break;
            case var role:
                throw new ArgumentException($"The role '{role}' is unknown: --role director, worker or client.");
        }
    }
}

/// <summary>The worker's service.</summary>
internal sealed class Work(IClusterMembership cluster) : IWork
{
    private const int Limit = 46_340;

    public ValueTask<Square> SquareAsync(int number, CancellationToken cancellationToken) =>
        number > Limit ? throw new TooLargeException(Limit) : new(new Square(number * number, cluster.Local.Name));
}

/// <summary>Calls whichever worker fits, once a second.</summary>
internal sealed class Caller(IWork work, TimeProvider time, ILogger<Caller> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var patient = work.WithCallOptions(new RpcCallOptions { WaitForReady = true });
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        for (var number = 1; await timer.WaitForNextTickAsync(stoppingToken); number++)
        {
            try
            {
                var square = await patient.SquareAsync(number, stoppingToken);
                logger.LogInformation("{Number}² = {Square}, says {Worker}", number, square.Value, RpcText.ToPrintable(square.Worker));
            }
            catch (TooLargeException e)
            {
                logger.LogInformation("Reached {Limit}; starting again", e.Limit);
                number = 0;
            }
            catch (RpcFaultException e)
            {
                logger.LogWarning("{Number}² failed: {Status}: {Message}", number, e.Status, RpcText.ToPrintable(e.Message));
            }
        }
    }
}
