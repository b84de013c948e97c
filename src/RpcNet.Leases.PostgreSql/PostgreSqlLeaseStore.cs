using Npgsql;
using NpgsqlTypes;
using RpcNet.Cluster;

namespace RpcNet.Leases.PostgreSql;

/// <summary>A row for each lease. Every step is one round trip, so a frozen process holds no lock, and poolers work.</summary>
internal sealed class PostgreSqlLeaseStore(PrimaryConnections connections) : ILeaseStore, IDisposable
{
    private const int MaxTries = 10;

    // Longer than any attempt. It ends a command whose cancellation gets no answer.
    private const int TimeoutSeconds = 11;

    // These settings end with the transaction. A write that's lost after it was confirmed would allow two holders.
    private const string Prepare = """
        SELECT current_setting('transaction_read_only')::boolean,
            set_config('lock_timeout', '2s', true),
            set_config('client_min_messages', 'warning', true),
            CASE WHEN current_setting('synchronous_commit') NOT IN ('remote_write', 'remote_apply')
                THEN set_config('synchronous_commit', 'on', true) END
        """;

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
        static async (batch, token) =>
        {
            var row = await batch.ExecuteReaderAsync(token).ConfigureAwait(false);
            await using var closing = row.ConfigureAwait(false);
            await row.ReadAsync(token).ConfigureAwait(false);
            if (row.GetBoolean(0))
            {
                // A waiting member only reads, so nothing else would move it away from a replica.
                const string Reason = "the server is read-only, and leases need the primary";
                throw new PostgresException(Reason, "ERROR", "ERROR", PostgresErrorCodes.ReadOnlySqlTransaction);
            }

            await row.NextResultAsync(token).ConfigureAwait(false);
            return await row.ReadAsync(token).ConfigureAwait(false)
                ? new LeaseRecord(row.GetValue(0) as string, row.GetInt64(1), row.GetInt64(2), TimeSpan.FromSeconds(row.GetInt32(3)))
                : default;
        },
        cancellationToken);

    public ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken) => RunAsync(
        current == default ? Insert : Update,
        [Text(name), .. Columns(next), .. current == default ? [] : Columns(current)],
        WriteAsync,
        cancellationToken);

    public void Dispose() => connections.Dispose();

    private static NpgsqlParameter Text(string? value) => new() { NpgsqlDbType = NpgsqlDbType.Text, Value = (object?)value ?? DBNull.Value };

    private static NpgsqlParameter[] Columns(LeaseRecord record) =>
        [Text(record.Holder), new() { Value = record.FencingNumber }, new() { Value = record.Version }, new() { Value = (int)record.Duration.TotalSeconds }];

    private static async Task<bool> WriteAsync(NpgsqlBatch batch, CancellationToken cancellationToken)
    {
        // If the wait for a synchronous replica is cancelled, the server reports success with a warning.
        var isUnconfirmed = false;
        void OnNotice(object sender, NpgsqlNoticeEventArgs e) => isUnconfirmed |= e.Notice.Routine == "SyncRepWaitForLSN";
        batch.Connection!.Notice += OnNotice;
        try
        {
            var rows = await batch.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
            return isUnconfirmed ? throw new NpgsqlException("no synchronous replica confirmed the write") : rows == 1;
        }
        finally
        {
            batch.Connection.Notice -= OnNotice;
        }
    }

    private async ValueTask<T> RunAsync<T>(
        string sql,
        NpgsqlParameter[] parameters,
        Func<NpgsqlBatch, CancellationToken, Task<T>> execute,
        CancellationToken cancellationToken)
    {
        try
        {
            return await connections.RunAsync(ExecuteAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(null, e, cancellationToken);
        }
        catch (NpgsqlException e)
        {
            throw new IOException($"PostgreSQL, table rpcnet_leases: {(e as PostgresException)?.MessageText ?? e.Message}", e);
        }

        async Task<T> ExecuteAsync(NpgsqlConnection connection, CancellationToken token)
        {
            using var batch = new NpgsqlBatch(connection) { BatchCommands = { new(Prepare), new(sql) } };
            batch.Timeout = TimeoutSeconds;
            batch.BatchCommands[1].Parameters.AddRange(parameters);
            for (var tries = 1; ; tries++)
            {
                try
                {
                    return await execute(batch, token).ConfigureAwait(false);
                }
                catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable && tries == 1)
                {
                    // Only now, so that a user who may not create tables can use one that exists.
                    await CreateTableAsync(connection, token).ConfigureAwait(false);
                }
                catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.SerializationFailure && tries < MaxTries)
                {
                    // Under strict isolation, a write to another lease can cause this too, so it isn't a lost race.
                }
            }
        }
    }

    private static async Task CreateTableAsync(NpgsqlConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            using var command = new NpgsqlCommand(Create, connection);
            await command.ExecuteNonQueryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.DuplicateTable or PostgresErrorCodes.DuplicateObject)
        {
            // Another member has created it at the same moment.
        }
    }
}
