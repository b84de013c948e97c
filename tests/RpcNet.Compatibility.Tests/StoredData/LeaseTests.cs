using System.Text.Json;
using k8s;
using k8s.Models;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Stores;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests.StoredData;

/// <summary>The working tree reads each field of the stored leases, and takes a lease over from a holder that has crashed.</summary>
public sealed class LeaseTests(Versions versions, PostgreSqlServer postgres, KubernetesServer kubernetes)
    : IClassFixture<PostgreSqlServer>, IClassFixture<KubernetesServer>
{
    private const string Job = "Nightly_job.2";

    /// <summary>Each fixture has these leases. The last one is free.</summary>
    private static readonly string[] Names = ["LingeringJob", Job, "Released"];

    private static readonly Dictionary<string, LeaseRecord[]> Records = new()
    {
        ["table-f43d214.sql"] =
        [
            CreateRecord("worker-1/e4dad3305785", 1799124166849, 7),
            CreateRecord("worker-1/f72ddd00b720", 1799124166851, 7),
            CreateRecord(null, 1799124159443, 4),
        ],
        ["table-edc9778.sql"] =
        [
            CreateRecord("worker-1/a9a5a29fdf87 rpcnet LingeringJob Jobs.LingeringJob", 1799124189802, 7),
            CreateRecord("worker-1/94858e5fb38e rpcnet Nightly_job.2", 1799124189807, 7),
            CreateRecord(null, 1799124181524, 5),
        ],
        ["objects-f43d214.json"] =
        [
            CreateRecord("worker-1/752ab4b88520", 1799124177293, 7),
            CreateRecord("worker-1/1051ebfea599", 1799124177295, 7),
            CreateRecord(null, 1799124170256, 4),
        ],
        ["objects-edc9778.json"] =
        [
            CreateRecord("worker-1/95a1b0c7a8ba rpcnet LingeringJob Jobs.LingeringJob", 1799124200264, 7),
            CreateRecord("worker-1/e93b52a40f6f rpcnet Nightly_job.2", 1799124200266, 7),
            CreateRecord(null, 1799124193336, 4),
        ],
    };

    [Theory]
    [InlineData("table-f43d214.sql")]
    [InlineData("table-edc9778.sql")]
    public async Task Table_Stored_IsReadAndTakenOver(string fixture)
    {
        var database = await postgres.CreateDatabaseAsync();

        // Lines with a backslash are commands of psql.
        var dump = File.ReadLines(Fixtures.GetPath("leases", fixture)).Where(static line => !line.StartsWith('\\'));
        await postgres.QueryAsync<object>(database, string.Join('\n', dump));

        await ReadAndTakeOverAsync(fixture, "MEMBER_POSTGRESQL", PostgreSqlServer.ConnectTo(postgres.Address, database));
    }

    [Theory]
    [InlineData("objects-f43d214.json")]
    [InlineData("objects-edc9778.json")]
    public async Task LeaseObjects_Stored_AreReadAndTakenOver(string fixture)
    {
        await using var server = await LeaseObjectServer.StartAsync();
        using var client = new Kubernetes(new KubernetesClientConfiguration { Host = server.Address });
        await RestoreAsync(fixture, client);

        await ReadAndTakeOverAsync(fixture, "MEMBER_KUBERNETES", server.Address);
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("objects-f43d214.json")]
    [InlineData("objects-edc9778.json")]
    public async Task LeaseObjects_StoredInARealApiServer_AreReadAndTakenOver(string fixture)
    {
        using var client = await kubernetes.ConnectAsync("admin");
        await client.CoordinationV1.DeleteCollectionNamespacedLeaseAsync("default", cancellationToken: TestContext.Current.CancellationToken);
        await RestoreAsync(fixture, client);

        await ReadAndTakeOverAsync(fixture, "MEMBER_KUBERNETES", $"{client.BaseUri}");
    }

    private static LeaseRecord CreateRecord(string? holder, long fencingNumber, long version) =>
        new(holder, fencingNumber, version, TimeSpan.FromSeconds(5));

    private static async Task RestoreAsync(string fixture, IKubernetes client)
    {
        var stored = KubernetesJson.Deserialize<V1LeaseList>(await File.ReadAllTextAsync(Fixtures.GetPath("leases", fixture)));
        foreach (var lease in stored.Items)
        {
            // The server gives a new object its version.
            lease.Metadata.ResourceVersion = null;
            await client.CoordinationV1.CreateNamespacedLeaseAsync(lease, "default");
        }
    }

    private static async Task<LeaseRecord> ReadAsync(Member member, string name) =>
        JsonSerializer.Deserialize<LeaseRecord>(await member.AskAsync($"lease {name}"));

    private async Task ReadAndTakeOverAsync(string fixture, string variable, string store)
    {
        var folder = versions.Rebuilt.CreateFolder();
        var expected = Names.Zip(Records[fixture]).ToDictionary();
        using (var reader = new Member(versions.Rebuilt, folder, [], new() { [variable] = store }))
        {
            foreach (var (name, record) in expected)
            {
                Assert.Equal(record, await ReadAsync(reader, name));
            }
        }

        using var successor = new Member(versions.Rebuilt, folder, [], new() { [variable] = store, ["MEMBER_JOB"] = Job });
        var fence = long.Parse(await successor.WaitAsync("fence", static answer => answer != "0"));

        var taken = await ReadAsync(successor, Job);
        Assert.Equal(fence, taken.FencingNumber);
        Assert.True(taken.FencingNumber > expected[Job].FencingNumber && taken.Version > expected[Job].Version, $"{taken}");
    }
}
