using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Two processes in one folder: a member that calls all workers, and a worker that starts slowly, serves and stops meanwhile.</summary>
internal static class SlowStartProbe
{
    private const string Worker = "Cluster:Tags:role=worker";
    private const string SeedFile = "seed";
    private const string CalledTag = "called";
    private const int Calls = 50;

    public static async Task CallAsync()
    {
        var node = await Node.StartAsync(static rpc => rpc.AddCluster().AddDirector(), Worker);
        var cluster = node.Get<IClusterMembership>();
        IOrders[] clients = [node.Connect<IOrders>("cluster:role=worker"), node.Connect<IOrders>($"director:{node.Address}")];
        await File.WriteAllTextAsync($"{SeedFile}.new", node.Address);
        File.Move($"{SeedFile}.new", SeedFile);
        var other = (await cluster.WaitForAsync(static members => members.Length == 2)).Single(static member => !member.IsLocal);
        var direct = node.Connect<IOrders>(other.Address.ToString()).PlaceAsync(new Order(1, OrderState.Open, ["tea"]));
        for (var round = 0; cluster.Members.Length == 2; round++)
        {
            await Task.WhenAll(clients.Concat(clients).Select(static client => client.ClearAsync().AsTask()));
            if (round == Calls)
            {
                await cluster.SetTagAsync(CalledTag, "true");
            }
        }

        Facts.Add("direct", await direct);
    }

    public static async Task ServeAsync()
    {
        await WaitUntilAsync(static () => File.Exists(SeedFile));
        var (early, served, hasOrder) = (0, 0, false);
        var node = await Node.StartAsync(
            rpc => rpc.AddCluster().AddFilter(Count).Services.AddHostedService<Migration>(), Worker, $"Cluster:Seeds:0={await File.ReadAllTextAsync(SeedFile)}");
        await WaitUntilAsync(() => served > Calls && hasOrder);
        await node.Application.StopAsync();
        Facts.Add("early", $"{early}");

        ValueTask Count(RpcCallContext call, RpcFilterDelegate next)
        {
            Interlocked.Increment(ref Migration.IsDone(call.Services!.GetRequiredService<IClusterMembership>().Members) ? ref served : ref early);
            if (call.Method.FullName.EndsWith("/Place", StringComparison.Ordinal))
            {
                hasOrder = true;
            }

            return next(call);
        }
    }

    private static async Task WaitUntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await Task.Delay(20);
        }
    }

    /// <summary>Lasts until the other member has made its first calls.</summary>
    private sealed class Migration(IClusterMembership cluster) : IHostedService
    {
        public static bool IsDone(IEnumerable<ClusterMember> members) => members.Any(static member => member.HasTag(CalledTag, "true"));

        public async Task StartAsync(CancellationToken cancellationToken) => await cluster.WaitForAsync(static members => IsDone(members), cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
