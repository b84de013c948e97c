using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

[Tier(Tier.CI)]
public sealed class PostgreSqlFailureTests(PostgreSqlServer server)
    : StoreTestBase, IClassFixture<PostgreSqlServer>, IAsyncLifetime
{
    private string _database = "";

    public async ValueTask InitializeAsync()
    {
        _database = await server.CreateDatabaseAsync();
        Assert.True(await Open(ConnectTo(server.Address)).TryWriteAsync("job", default, First, Token));
    }

    public async ValueTask DisposeAsync()
    {
        Dispose();
        await server.DropDatabaseAsync(_database);
    }

    [Fact]
    public async Task Replica_WithAStaleRow_IsLeftForThePrimary()
    {
        await using var replica = await server.StartReplicaAsync();
        await replica.QueryAsync<object>("postgres", "SELECT pg_wal_replay_pause()");
        await Open(ConnectTo(server.Address)).TryWriteAsync("job", First, Second, Token);
        foreach (var isShared in new[] { false, true })
        {
            await using var name = new MovingAddress(replica.Address);
            var store = Open(ConnectTo(name.EndPoint), isShared);
            var e = await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
            name.Target = server.Address;

            Assert.Contains("read-only", e.Message);
            Assert.Equal(Second, await ReadWithRetriesAsync(store));
            Assert.Equal(Second, await ReadWithRetriesAsync(Open(ConnectTo(replica.Address, server.Address), isShared)));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_OnAReadOnlySession_IsFollowedByANewConnection(bool isShared)
    {
        await AlterAsync("SET default_transaction_read_only = on");
        var store = Open(ConnectTo(server.Address), isShared);
        await Assert.ThrowsAsync<IOException>(() => store.TryWriteAsync("job", First, Second, Token).AsTask());
        await AlterAsync("RESET ALL");

        Assert.True(await store.TryWriteAsync("job", First, Second, Token));
    }

    [Fact]
    public async Task Pool_OfTheApplication_IsNotClearedForEachFailure()
    {
        await AlterAsync("SET default_transaction_read_only = on");
        await using var name = new MovingAddress(server.Address);
        var store = Open(ConnectTo(name.EndPoint), isShared: true);
        var warm = name.Connections;

        for (var i = 0; i < 20; i++)
        {
            await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
        }

        Assert.InRange(name.Connections - warm, 1, 10);
    }

    [Fact]
    public async Task Pool_FullOfSilentConnections_IsReplaced()
    {
        await using var name = new MovingAddress(server.Address);
        var store = Open(ConnectTo(name.EndPoint), isShared: true);

        name.SilenceOpenConnections();

        Assert.Equal(First, await ReadWithRetriesAsync(store));
    }

    [Fact]
    public async Task FirstHost_Silent_IsPassedOver_AndNotTriedAgain()
    {
        await using var silent = new MovingAddress(null);
        var store = Open($"{ConnectTo(silent.EndPoint, server.Address)};Host Recheck Seconds=0");
        using var limit = new CancellationTokenSource(100);

        await Assert.ThrowsAnyAsync<Exception>(() => store.ReadAsync("job", limit.Token).AsTask());
        Assert.Equal(First, await ReadWithRetriesAsync(store));
        var tried = silent.Connections;
        await store.ReadAsync("job", Token);

        Assert.Equal(tried, silent.Connections);
    }

    [Fact]
    public async Task Cancellation_WhileTheServerIsSilent_DoesNotBlockTheCaller()
    {
        await using var name = new MovingAddress(server.Address);
        var store = Open($"{ConnectTo(name.EndPoint)};No Reset On Close=true;Timeout=300");
        await store.ReadAsync("job", Token);
        name.Target = null;
        name.SilenceOpenConnections();
        using var limit = new CancellationTokenSource();

        _ = store.ReadAsync("job", limit.Token).AsTask();

        await limit.CancelAsync().WaitAsync(Patience, Token);
    }

    [Fact]
    public async Task Backend_Terminated_DoesNotRuleOutItsHost()
    {
        var store = Open($"{ConnectTo(server.Address, server.Address)};Host Recheck Seconds=300");
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(First, await ReadWithRetriesAsync(store));
            await CountBackendsAsync("pg_terminate_backend(pid)", "true");
            await WaitForBackendsAsync("true", 0);
        }
    }

    [Fact]
    public async Task Connections_UsedUp_AreReported_UntilOneIsFree()
    {
        await QueryAsync($"CREATE USER {_database} CONNECTION LIMIT 0; GRANT ALL ON rpcnet_leases TO {_database}");
        var store = Open(PostgreSqlServer.ConnectTo(server.Address, _database, _database));

        var e = await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
        await QueryAsync($"ALTER USER {_database} CONNECTION LIMIT 5");

        Assert.Contains("too many connections", e.Message);
        Assert.Equal(First, await store.ReadAsync("job", Token));
    }

    [Theory]
    [InlineData("SELECT FROM rpcnet_leases FOR UPDATE")]
    [InlineData("LOCK rpcnet_leases")]
    public async Task Write_BehindALock_SaysSo_AndKeepsThePool(string locking)
    {
        await using var name = new MovingAddress(server.Address);
        var store = Open(ConnectTo(name.EndPoint), isShared: true);
        var warm = name.Connections;
        await using (await BeginAsync(locking))
        {
            var writing = store.TryWriteAsync("job", First, Second, Token).AsTask();
            Assert.Contains("lock timeout", (await Assert.ThrowsAsync<IOException>(() => writing)).Message);
        }

        Assert.True(await store.TryWriteAsync("job", First, Second, Token));
        Assert.Equal(warm, name.Connections);
    }

    [Theory]
    [InlineData("repeatable read")]
    [InlineData("serializable")]
    public async Task Writes_ThatRaceUnderStrictIsolation_HaveOneWinner(string level)
    {
        await AlterAsync($"SET default_transaction_isolation = '{level}'");
        await AddTriggerAsync("PERFORM pg_sleep(0.1)");
        var store = Open(ConnectTo(server.Address), isShared: true);

        var writes = Enumerable.Range(0, 4).Select(_ => store.TryWriteAsync("job", First, Second, Token).AsTask());

        Assert.Single(await Task.WhenAll(writes), true);
    }

    [Theory]
    [InlineData("off", "on")]
    [InlineData("local", "on")]
    [InlineData("remote_apply", "remote_apply")]
    public async Task Write_CommitsSynchronously_AndLeavesTheSessionAsItWas(string configured, string used)
    {
        await AlterAsync($"SET synchronous_commit = {configured}");
        await AddTriggerAsync($"ASSERT current_setting('synchronous_commit') = '{used}'");
        await using var source = NpgsqlDataSource.Create($"{ConnectTo(server.Address)};No Reset On Close=true");
        var store = Open(rpc => rpc.AddPostgreSqlLeases().Services.AddSingleton(source));

        Assert.True(await store.TryWriteAsync("job", First, Second, Token));

        await using var show = source.CreateCommand("SHOW synchronous_commit");
        Assert.Equal(configured, await show.ExecuteScalarAsync(Token));
    }

    [Fact]
    public async Task Write_ThatNoSynchronousReplicaConfirmed_IsNoSuccess()
    {
        await AlterAsync("SET client_min_messages = error");
        await server.RestartAsync("synchronous_standby_names=absent");
        try
        {
            // The server's checkpointer turns the wait on.
            await QueryAsync("CHECKPOINT");
            var store = Open(ConnectTo(server.Address));
            var writing = store.TryWriteAsync("job", First, Second, Token).AsTask();
            await WaitForBackendsAsync("wait_event = 'SyncRep'", 1);
            await CountBackendsAsync("pg_cancel_backend(pid)", "wait_event = 'SyncRep'");
            Assert.Contains("replica", (await Assert.ThrowsAsync<IOException>(() => writing)).Message);

            using var limit = new CancellationTokenSource();
            writing = store.TryWriteAsync("job", Second, First, limit.Token).AsTask();
            await WaitForBackendsAsync("wait_event = 'SyncRep'", 1);
            await limit.CancelAsync();
            var e = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
            Assert.Equal(limit.Token, e.CancellationToken);
        }
        finally
        {
            await server.RestartAsync();
        }
    }

    [Fact]
    public async Task Write_BeforeACrash_Survives_WithoutSynchronousCommit()
    {
        await server.RestartAsync("synchronous_commit=off", "wal_writer_delay=10s");
        var store = Open(ConnectTo(server.Address));
        await store.TryWriteAsync("job", First, Second, Token);

        await server.RestartAsync();

        Assert.Equal(Second, await ReadWithRetriesAsync(store));
    }

    [Theory]
    [InlineData("Pooling=false")]
    [InlineData("Max Auto Prepare=5;Auto Prepare Min Usages=1")]
    public async Task Store_WithOtherSettingsOfNpgsql_Works(string settings)
    {
        await QueryAsync("DROP TABLE rpcnet_leases");
        var store = Open($"{ConnectTo(server.Address)};{settings}");

        Assert.True(await store.TryWriteAsync("job", default, First, Token));
        Assert.False(await store.TryWriteAsync("job", Second, First, Token));
        Assert.Equal(First, await store.ReadAsync("job", Token));
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("name", "demoted", false)]
    [InlineData("name", "demoted", true)]
    [InlineData("name", "silent", false)]
    [InlineData("name", "silent", true)]
    [InlineData("list", "demoted", true)]
    [InlineData("list", "silent", false)]
    [InlineData("list", "silent", true)]
    public async Task Job_AfterAFailover_HasAHolder(string hosts, string oldPrimary, bool isShared)
    {
        await using var old = await server.StartReplicaAsync();
        await old.PromoteAsync();
        await using var next = await old.StartReplicaAsync();
        await using var name = new MovingAddress(old.Address);
        var settings = hosts == "name" ? ConnectTo(name.EndPoint) : ConnectTo(name.EndPoint, next.Address);

        await SurviveAsync(Use(settings, isShared), async () =>
        {
            if (oldPrimary == "silent")
            {
                name.Target = null;
                name.SilenceOpenConnections();
            }
            else
            {
                await old.DemoteAsync();

                // Members reconnect to the old primary before the name moves.
                await Task.Delay(TimeSpan.FromSeconds(8), Token);
            }

            await next.PromoteAsync();
            name.Target = hosts == "name" ? next.Address : name.Target;
        });
    }

    private static Action<IRpcNetBuilder> Use(string settings, bool isShared) => isShared
        ? rpc => rpc.AddPostgreSqlLeases().Services.AddSingleton(_ => CreateWarmPool(settings))
        : rpc => rpc.AddPostgreSqlLeases(settings);

    private static NpgsqlDataSource CreateWarmPool(string settings)
    {
        var source = NpgsqlDataSource.Create(settings);
        Enumerable.Range(0, 20).Select(_ => source.OpenConnection()).ToList().ForEach(static c => c.Dispose());
        return source;
    }

    private ILeaseStore Open(string settings, bool isShared = false) => Open(Use(settings, isShared));

    private string ConnectTo(params IEnumerable<IPEndPoint> hosts) =>
        $"Host={string.Join(',', hosts)};Username=postgres;Database={_database}";

    private Task<object?> QueryAsync(string sql) => server.QueryAsync<object>(_database, sql);

    private Task<object?> AlterAsync(string change) =>
        server.QueryAsync<object>("postgres", $"ALTER DATABASE {_database} {change}");

    private Task<object?> AddTriggerAsync(string statement) => QueryAsync($"""
        CREATE FUNCTION on_commit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {statement}; RETURN NULL; END $$;
        CREATE CONSTRAINT TRIGGER on_commit AFTER UPDATE ON rpcnet_leases INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION on_commit()
        """);

    private Task<long> CountBackendsAsync(string value, string condition) => server.QueryAsync<long>(
        "postgres", $"SELECT count({value}) FROM pg_stat_activity WHERE datname = '{_database}' AND {condition}");

    private Task WaitForBackendsAsync(string condition, int count) => Eventually.True(
        async () => await CountBackendsAsync("*", condition) == count, () => $"Expected {count} with {condition}.");

    private async Task<NpgsqlConnection> BeginAsync(string sql)
    {
        var connection = new NpgsqlConnection($"{ConnectTo(server.Address)};Pooling=false");
        await connection.OpenAsync(Token);
        await using var command = new NpgsqlCommand($"BEGIN; {sql}", connection);
        await command.ExecuteNonQueryAsync(Token);
        return connection;
    }
}
