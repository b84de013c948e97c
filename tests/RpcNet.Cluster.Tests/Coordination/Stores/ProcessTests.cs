using System.Diagnostics;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>Three real processes, whose job writes to a table that refuses old fencing numbers. Each reaches its leases through a proxy.</summary>
public sealed class ProcessTests(PostgreSqlServer server, ITestOutputHelper output) : IClassFixture<PostgreSqlServer>
{
    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("PostgreSQL", "Auto")]
    [InlineData("quorum", "Auto")]
    [InlineData("quorum", "Tcp")]
    [InlineData("quorum", "SystemNetQuic")]
    public async Task Job_UnderKillsPausesAndPartitions_HasOneWriterAtATime(string store, string engine)
    {
        Assert.SkipUnless(engine != "SystemNetQuic" || SystemNetQuicTransport.IsSupported, "libmsquic is missing.");
        var database = await server.CreateDatabaseAsync();
        await server.QueryAsync<object>(database, "CREATE TABLE fence AS SELECT 0::bigint AS highest; CREATE TABLE writes (id bigserial, fence bigint, process int, accepted bool)");
        var certificates = Directory.CreateTempSubdirectory("rpcnet-certs-");
        var proxies = Enumerable.Range(0, 3).Select(_ => new TcpFaultProxy(server.Address)).ToArray();
        var ports = Array.ConvertAll(proxies, static _ => Ports.Find());
        var members = Enumerable.Range(0, 3).Select(Start).ToArray();
        try
        {
            string[] accidents = store == "PostgreSQL" ? ["kill", "pause", "partition", "stop"] : ["kill", "pause", "stop"];
            await WaitAsync(() => Task.FromResult(Array.TrueForAll(members, HasStarted)));
            var (holder, fence) = await WaitForWriterAsync(0);
            foreach (var accident in Enumerable.Repeat(accidents, 3).SelectMany(static a => a))
            {
                // The quorum needs all three to count again.
                await Task.Delay(TimeSpan.FromSeconds(store == "quorum" ? 15 : 0), TestContext.Current.CancellationToken);
                var (victim, watch) = (holder, Stopwatch.StartNew());
                if (accident == "partition")
                {
                    proxies[victim].Cut();
                }
                else
                {
                    members[victim].Signal(accident switch { "kill" => ProcessSignal.Kill, "pause" => ProcessSignal.Stop, _ => ProcessSignal.Terminate });
                }

                (holder, fence) = await WaitForWriterAsync(fence);
                output.WriteLine($"{accident}: handed over after {watch.Elapsed.TotalSeconds:0.00} s");
                await WaitAsync(() => Task.FromResult(members.Where((_, i) => i != victim).All(m => m.Lines.Contains($"heard {fence}"))));
                await RecoverAsync(accident, victim);
            }

            // A write that was on its way when its process was paused may come late. The fence refuses it, and the job makes no other.
            Assert.Equal(0, await CountAsync("accepted AND fence < (SELECT max(fence) FROM writes e WHERE e.id < w.id AND e.accepted)"));
            Assert.InRange(await CountAsync("NOT accepted"), 0, 3);
            Assert.Equal(0, await CountAsync("process <> (SELECT process FROM writes e WHERE e.fence = w.fence LIMIT 1)"));
        }
        finally
        {
            Array.ForEach(members, static m => m.Dispose());
            await Task.WhenAll(proxies.Select(static p => p.DisposeAsync().AsTask()));
            certificates.Delete(recursive: true);
        }

        static bool HasStarted(ChildProcess member) => member.Lines.Contains("listening");

        ChildProcess Start(int i) => Child.Start(
            Path.Combine(AppContext.BaseDirectory, "RpcNet.Coordination.Node"),
            [
                "--environment=Development",
                $"--contentRoot={certificates.FullName}",
                $"--RpcNet:Certificates:DevelopmentDirectory={certificates.FullName}",
                $"--RpcNet:Transport:Engine={engine}",
                $"--RpcNet:Listen:Address=127.0.0.1:{ports[i]}",
                $"--RpcNet:Cluster:Seeds={string.Join(',', ports.Select(static p => $"127.0.0.1:{p}"))}",
                "--RpcNet:Cluster:StaticQuorum=2",
                $"--Data={PostgreSqlServer.ConnectTo(server.Address, database)}",
                .. store == "quorum" ? [] : new[] { $"--Leases={PostgreSqlServer.ConnectTo(proxies[i].EndPoint, database)}" },
            ]);

        Task WaitAsync(Func<Task<bool>> condition) => Eventually.True(condition, () => string.Join("\n\n", members.AsEnumerable()));

        Task<long> CountAsync(string condition) => server.QueryAsync<long>(database, $"SELECT count(*) FROM writes w WHERE {condition}");

        async Task<(int Member, long Fence)> WaitForWriterAsync(long above)
        {
            await WaitAsync(async () => await CountAsync($"fence > {above}") > 0);
            var newest = await server.QueryAsync<long[]>(database, "SELECT ARRAY[process, fence] FROM writes ORDER BY fence DESC LIMIT 1");
            return (Array.FindIndex(members, m => m.Id == newest![0]), newest![1]);
        }

        async Task RecoverAsync(string accident, int victim)
        {
            var losses = members[victim].Lines.Count(static l => l.Contains("couldn't renew the lease", StringComparison.Ordinal));
            if (accident == "partition")
            {
                proxies[victim].Restore();
            }
            else if (accident == "pause")
            {
                members[victim].Signal(ProcessSignal.Continue);
                await WaitAsync(() => Task.FromResult(members[victim].Lines.Count(static l => l.Contains("couldn't renew the lease", StringComparison.Ordinal)) > losses));
            }
            else
            {
                Assert.Equal(accident == "stop", await members[victim].ExitAsync() == 0);
                members[victim].Dispose();
                members[victim] = Start(victim);
                await WaitAsync(() => Task.FromResult(HasStarted(members[victim])));
            }
        }
    }
}
