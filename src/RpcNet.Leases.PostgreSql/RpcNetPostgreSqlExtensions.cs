using Microsoft.Extensions.DependencyInjection.Extensions;
using Npgsql;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Leases.PostgreSql;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Keeps the leases of singletons in PostgreSQL.</summary>
/// <remarks>
/// Each lease is a row of the table <c>rpcnet_leases</c>, which is created if it's missing. A test host keeps its leases in memory instead.
/// See docs/run-a-cluster/singletons.md.
/// </remarks>
public static class RpcNetPostgreSqlExtensions
{
    /// <summary>Keeps the leases of this host's singletons in a database, over connections that the application's queries can't use up.</summary>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="connectionString">An Npgsql connection string for the primary server, or with a list of hosts.</param>
    /// <returns>The builder.</returns>
    /// <remarks>If the connection string is missing or malformed, a host with a singleton doesn't start.</remarks>
    public static IRpcNetBuilder AddPostgreSqlLeases(this IRpcNetBuilder builder, string? connectionString) =>
        Use(builder, _ => new PrimaryConnections(CreateSource(connectionString), ownsSource: true));

    /// <summary>Keeps the leases of this host's singletons in the database of the container's <see cref="NpgsqlDataSource"/>.</summary>
    /// <remarks>
    /// If a connection is read-only or unresponsive, RpcNet clears the data source's pool, at most every 5 s. If the data source lists
    /// several hosts, set <c>Timeout=3</c> in its connection string, or an unresponsive host delays the job by 15 s.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddPostgreSqlLeases(this IRpcNetBuilder builder) => Use(builder, static services => new PrimaryConnections(
        services.GetService<NpgsqlDataSource>()
            ?? throw new RpcNetStartupException("AddPostgreSqlLeases needs a connection string, or an NpgsqlDataSource in the container."),
        ownsSource: false));

    private static IRpcNetBuilder Use(IRpcNetBuilder builder, Func<IServiceProvider, PrimaryConnections> connect)
    {
        ArgumentNullException.ThrowIfNull(builder);

        // A host that a test or a tool runs has a store in memory under this key.
        builder.Services.Replace(ServiceDescriptor.Singleton<ILeaseStore>(services =>
            services.GetKeyedService<ILeaseStore>(typeof(IRpcNetBuilder)) ?? new PostgreSqlLeaseStore(connect(services))));
        return builder;
    }

    private static NpgsqlDataSource CreateSource(string? connectionString)
    {
        if (string.IsNullOrWhiteSpace(connectionString))
        {
            throw new RpcNetStartupException(
                "AddPostgreSqlLeases has no connection string. Check that the configuration has it, under ConnectionStrings.");
        }

        try
        {
            var source = new NpgsqlDataSourceBuilder(connectionString);
            var settings = source.ConnectionStringBuilder;
            if (settings.Host?.Contains(',') == true && !settings.ShouldSerialize(nameof(settings.Timeout)))
            {
                // By default, Npgsql waits for a silent host for longer than a lease lasts.
                settings.Timeout = 3;
            }

            return source.Build();
        }
        catch (ArgumentException e)
        {
            throw new RpcNetStartupException($"AddPostgreSqlLeases can't use its connection string: {e.Message}", e);
        }
    }
}
