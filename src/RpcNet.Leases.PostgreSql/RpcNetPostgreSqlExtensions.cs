using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Leases.PostgreSql;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Keeps the leases of singletons in PostgreSQL.</summary>
/// <remarks>Each lease is a row of the table <c>rpcnet_leases</c>, which is created if it's missing. See docs/run-a-cluster/singletons.md.</remarks>
public static class RpcNetPostgreSqlExtensions
{
    /// <summary>Keeps the leases of this host's singletons in a database, over connections that the application's queries can't use up.</summary>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="connectionString">An Npgsql connection string for the primary server.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="ArgumentException">The connection string is missing or malformed.</exception>
    public static IRpcNetBuilder AddPostgreSqlLeases(this IRpcNetBuilder builder, string? connectionString)
    {
        if (string.IsNullOrWhiteSpace(connectionString))
        {
            throw new ArgumentException("AddPostgreSqlLeases has no connection string. Check that the configuration has it, under ConnectionStrings.", nameof(connectionString));
        }

        var source = new NpgsqlDataSourceBuilder(connectionString);
        return Use(builder, _ => new PostgreSqlLeaseStore(source.Build(), ownsSource: true));
    }

    /// <summary>Keeps the leases of this host's singletons in the database of the container's <see cref="NpgsqlDataSource"/>.</summary>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddPostgreSqlLeases(this IRpcNetBuilder builder) => Use(builder, static services => new PostgreSqlLeaseStore(
        services.GetService<NpgsqlDataSource>()
            ?? throw new RpcNetStartupException("AddPostgreSqlLeases needs a connection string, or an NpgsqlDataSource in the container."),
        ownsSource: false));

    private static IRpcNetBuilder Use(IRpcNetBuilder builder, Func<IServiceProvider, ILeaseStore> create)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.Replace(ServiceDescriptor.Singleton(create));
        return builder;
    }
}
