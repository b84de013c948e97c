using System.Data;
using Npgsql;

namespace RpcNet.Leases.PostgreSql;

/// <summary>Runs work on the primary server, and drops pooled connections that no longer lead there.</summary>
internal sealed class PrimaryConnections(NpgsqlDataSource source, bool ownsSource) : IDisposable
{
    private static readonly TimeSpan LongestOpen = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CancellationGrace = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan SharedPoolClearInterval = TimeSpan.FromSeconds(5);

    // The pool tries a silent host again every few seconds. A connection that's kept out of it avoids that wait.
    private readonly bool _keepsConnection = source is NpgsqlMultiHostDataSource
        && new NpgsqlConnectionStringBuilder(source.ConnectionString).MaxPoolSize >= 10;

    private NpgsqlConnection? _kept;
    private long _clearedAt;
    private volatile bool _isDisposed;

    public async Task<T> RunAsync<T>(
        Func<NpgsqlConnection, CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        var connection = Interlocked.Exchange(ref _kept, null) ?? await OpenAsync().ConfigureAwait(false);
        var keep = _keepsConnection;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            using CancellationTokenSource abandoned = new(), silent = new();
            using var clearing = silent.Token.Register(ClearPool);
            using var cancelling = cancellationToken.Register(() =>
            {
                // Npgsql blocks the cancelling thread until the server answers, so that mustn't be the caller's.
                abandoned.CancelAfter(TimeSpan.Zero);
                silent.CancelAfter(CancellationGrace);
            });
            return await work(connection, abandoned.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (IsReadOnly(e) || connection.FullState == ConnectionState.Broken)
        {
            keep = false;
            ClearPool();
            throw;
        }
        finally
        {
            (keep && !_isDisposed ? Interlocked.Exchange(ref _kept, connection) : connection)?.Dispose();
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Interlocked.Exchange(ref _kept, null)?.Dispose();
        if (ownsSource)
        {
            source.Dispose();
        }
    }

    private static bool IsReadOnly(Exception e) =>
        e is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction };

    private async Task<NpgsqlConnection> OpenAsync()
    {
        // With the caller's token, each attempt would end at the same silent host or address, and never try the next.
        using var limit = new CancellationTokenSource(LongestOpen);
        var hosts = source as NpgsqlMultiHostDataSource;
        try
        {
            var primary = hosts?.WithTargetSession(TargetSessionAttributes.ReadWrite) ?? source;
            return await primary.OpenConnectionAsync(limit.Token).ConfigureAwait(false);
        }
        catch (NpgsqlException e) when (e.InnerException is null)
        {
            // Npgsql skips hosts that it remembers as offline or as replicas, and one may be the primary by now.
            hosts?.ClearDatabaseStates();
            throw;
        }
    }

    private void ClearPool()
    {
        if (ownsSource || TimeProvider.System.GetElapsedTime(_clearedAt) >= SharedPoolClearInterval)
        {
            _clearedAt = TimeProvider.System.GetTimestamp();
            source.Clear();
        }
    }
}
