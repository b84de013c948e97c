using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

[Tier(Tier.CI)]
public sealed class PostgreSqlTests(PostgreSqlServer server) : LeaseStoreConformance, IClassFixture<PostgreSqlServer>
{
    [Fact]
    public async Task User_WhoMayNotCreateTables_IsToldSo_AndCanUseOneThatExists()
    {
        var database = await server.CreateDatabaseAsync();
        await server.QueryAsync<object>(database, $"REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER {database}");
        var store = Open(rpc => rpc.AddPostgreSqlLeases().Services.AddSingleton(_ => NpgsqlDataSource.Create(PostgreSqlServer.ConnectTo(server.Address, database, database))));

        var e = await Assert.ThrowsAsync<IOException>(() => store.ReadAsync("job", Token).AsTask());
        await Open(rpc => rpc.AddPostgreSqlLeases(PostgreSqlServer.ConnectTo(server.Address, database))).ReadAsync("job", Token);
        await server.QueryAsync<object>(database, $"GRANT SELECT, INSERT, UPDATE ON rpcnet_leases TO {database}");

        Assert.Equal("PostgreSQL, table rpcnet_leases: permission denied for schema public", e.Message);
        Assert.True(await store.TryWriteAsync("job", default, First, Token));
    }

    [Fact]
    public void Database_NotNamed_IsAnErrorAtTheStart()
    {
        Assert.Throws<RpcNetStartupException>(() => Open(static rpc => rpc.AddPostgreSqlLeases(null)));
        Assert.Throws<RpcNetStartupException>(() => Open(static rpc => rpc.AddPostgreSqlLeases("Hots=localhost")));
        Assert.Throws<RpcNetStartupException>(() => Open(static rpc => rpc.AddPostgreSqlLeases()));
    }

    protected override async Task<Action<IRpcNetBuilder>> PrepareAsync()
    {
        var database = await server.CreateDatabaseAsync();
        return rpc => rpc.AddPostgreSqlLeases(PostgreSqlServer.ConnectTo(server.Address, database));
    }
}
