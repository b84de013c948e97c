using System.Diagnostics;
using RpcNet.Cluster;
using Shop.Inventory;
using Shop.Orders;

namespace Shop.Launcher;

/// <summary>With <c>--Workers=n</c>, starts n workers of each role beside the front end. In production, your orchestrator does this.</summary>
internal sealed class WorkerProcesses(IConfiguration configuration, IClusterMembership cluster) : IHostedService
{
    private static readonly string[] Roles = [OrdersWorker.Role, InventoryWorker.Role];

    private readonly List<Process> _processes = [];

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var count = configuration.GetValue<int>("Workers");
        _processes.AddRange(Roles.SelectMany(role => Enumerable.Repeat(role, count)).Select(Start));
        var ready = cluster.WaitForAsync(
            members => Roles.All(role => members.Count(m => m.HasTag("role", role) && m.GetTag("starting") is null) >= count),
            cancellationToken);
        await await Task.WhenAny([ready.AsTask(), .. _processes.Select(process => process.WaitForExitAsync(cancellationToken))]);
        if (_processes.Find(process => process.HasExited) is { } failed)
        {
            throw new InvalidOperationException($"The worker {failed.Id} ended with exit code {failed.ExitCode}. Its log is above.");
        }
    }

    /// <summary>Stops the order workers first, since they call the others.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        foreach (var process in _processes)
        {
            using (process)
            {
                process.StandardInput.Close();
                await process.WaitForExitAsync(cancellationToken);
            }
        }
    }

    private Process Start(string role) => Process.Start(new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Shop"))
    {
        ArgumentList = { $"--Role={role}", $"--{ParentWatch.Setting}=true", $"--RpcNet:Cluster:Seeds:0={cluster.Local.Address}" },
        RedirectStandardInput = true,
    })!;
}
