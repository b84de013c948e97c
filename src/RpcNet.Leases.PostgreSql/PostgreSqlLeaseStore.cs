using Npgsql;
using NpgsqlTypes;
using RpcNet.Cluster;

namespace RpcNet.Leases.PostgreSql;

/// <summary>A row for each lease. Every step is one statement, so a frozen process holds no lock, and a pooler may sit in between.</summary>
internal sealed class PostgreSqlLeaseStore(NpgsqlDataSource source, bool ownsSource) : ILeaseStore, IDisposable
{
    private const string Create = """
        CREATE TABLE IF NOT EXISTS rpcnet_leases (
            name text PRIMARY KEY, holder text, fencing_number bigint NOT NULL, version bigint NOT NULL, duration_seconds integer NOT NULL)
        """;

    private const string Select = "SELECT holder, fencing_number, version, duration_seconds FROM rpcnet_leases WHERE name = $1";

    private const string Insert = """
        INSERT INTO rpcnet_leases (name, holder, fencing_number, version, duration_seconds) VALUES ($1, $2, $3, $4, $5) ON CONFLICT (name) DO NOTHING
        """;

    private const string Update = """
        UPDATE rpcnet_leases SET holder = $2, fencing_number = $3, version = $4, duration_seconds = $5
        WHERE name = $1 AND holder IS NOT DISTINCT FROM $6 AND fencing_number = $7 AND version = $8 AND duration_seconds = $9
        """;

    public ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken) => RunAsync(
        Select,
        [Text(name)],
        async command =>
        {
            var row = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
            await using var closing = row.ConfigureAwait(false);
            return await row.ReadAsync(cancellationToken).ConfigureAwait(false)
                ? new LeaseRecord(row.GetValue(0) as string, row.GetInt64(1), row.GetInt64(2), TimeSpan.FromSeconds(row.GetInt32(3)))
                : default;
        },
        cancellationToken);

    public ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken) => RunAsync(
        current == default ? Insert : Update,
        [Text(name), .. Columns(next), .. current == default ? [] : Columns(current)],
        async command => await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false) == 1,
        cancellationToken);

    public void Dispose()
    {
        if (ownsSource)
        {
            source.Dispose();
        }
    }

    private static NpgsqlParameter Text(string? value) => new() { NpgsqlDbType = NpgsqlDbType.Text, Value = (object?)value ?? DBNull.Value };

    private static NpgsqlParameter[] Columns(LeaseRecord record) =>
        [Text(record.Holder), new() { Value = record.FencingNumber }, new() { Value = record.Version }, new() { Value = (int)record.Duration.TotalSeconds }];

    private async ValueTask<T> RunAsync<T>(string sql, NpgsqlParameter[] parameters, Func<NpgsqlCommand, Task<T>> execute, CancellationToken cancellationToken)
    {
        try
        {
            using var command = source.CreateCommand(sql);
            command.Parameters.AddRange(parameters);
            try
            {
                return await execute(command).ConfigureAwait(false);
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
            {
                // Only now, so that a user who may not create tables can use one that exists.
                await CreateTableAsync(cancellationToken).ConfigureAwait(false);
                return await execute(command).ConfigureAwait(false);
            }
        }
        catch (NpgsqlException e)
        {
            throw new IOException($"PostgreSQL, table rpcnet_leases: {(e as PostgresException)?.MessageText ?? e.Message}", e);
        }
    }

    private async Task CreateTableAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var command = source.CreateCommand(Create);
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.DuplicateTable or PostgresErrorCodes.DuplicateObject)
        {
            // Another member has created it at the same moment.
        }
    }
}
