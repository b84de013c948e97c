using System.Net;
using Npgsql;
using RpcNet.Cluster.Tests.Coordination.Support;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>A real PostgreSQL on loopback. It starts when a test first needs it.</summary>
public sealed class PostgreSqlServer : IAsyncDisposable
{
    private static readonly string? Installed = new[] { "/usr/lib/postgresql", $"{Child.Stores}/usr/lib/postgresql" }.Where(Directory.Exists)
        .SelectMany(Directory.GetDirectories).LastOrDefault(static version => File.Exists($"{version}/bin/initdb"));

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"rpcnet-postgresql-{Guid.NewGuid():N}");
    private Task? _starting;
    private ChildProcess? _server;
    private string _programs = "";

    public IPEndPoint Address { get; } = new(IPAddress.Loopback, Ports.Find());

    public static string ConnectTo(IPEndPoint address, string database, string user = "postgres") => $"Host={address.Address};Port={address.Port};Username={user};Database={database}";

    /// <returns>The name of a new, empty database.</returns>
    public async Task<string> CreateDatabaseAsync()
    {
        Assert.SkipWhen(Installed is null, "PostgreSQL is missing; eng/setup/stores.sh gets it.");
        await (_starting ??= StartAsync());
        var name = $"test_{Guid.NewGuid():N}";
        await QueryAsync<object>("postgres", $"CREATE DATABASE {name}");
        return name;
    }

    public async Task<T?> QueryAsync<T>(string database, string sql)
    {
        await using var connection = new NpgsqlConnection($"{ConnectTo(Address, database)};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync() is T value ? value : default;
    }

    public Task DropDatabaseAsync(string name) =>
        name == "" ? Task.CompletedTask : QueryAsync<object>("postgres", $"DROP DATABASE {name} WITH (FORCE)");

    public async Task<PostgreSqlServer> StartReplicaAsync()
    {
        var replica = new PostgreSqlServer { _programs = _programs };
        using var backup = Start(
            $"{_programs}/pg_basebackup",
            $"--dbname=host=127.0.0.1 port={Address.Port} user=postgres",
            $"--pgdata={replica._folder}/data",
            "--write-recovery-conf",
            "--checkpoint=fast",
            "--no-sync");
        Assert.True(await backup.ExitAsync() == 0, backup.ToString());
        await replica.RestartAsync();
        return replica;
    }

    public async Task PromoteAsync() => Assert.True(await QueryAsync<bool>("postgres", "SELECT pg_promote()"));

    /// <summary>Restarts the server as a replica that follows no primary.</summary>
    public async Task DemoteAsync()
    {
        await File.WriteAllTextAsync($"{_folder}/data/standby.signal", "");
        await RestartAsync("primary_conninfo=");
    }

    /// <summary>Ends the server as a crash would, and starts it with settings of the form name=value.</summary>
    public async Task RestartAsync(params string[] settings)
    {
        await StopAsync();
        string[] all = [$"port={Address.Port}", "fsync=off", "jit=off", .. settings];
        _server = Start(
            $"{_programs}/postgres",
            ["-D", $"{_folder}/data", "-h", "127.0.0.1", "-k", "", .. all.Select(static s => $"--{s}")]);
        await Eventually.True(
            () => Task.FromResult(_server.Lines.Any(static l => l.Contains("ready to accept", StringComparison.Ordinal))),
            _server.ToString);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private async Task StartAsync()
    {
        // PostgreSQL refuses to run as root, and another user may not be able to read the clone.
        var programs = $"{Installed}/bin";
        using (var copy = Child.Start("sh", "-c", """mkdir -m 777 "$1" && { [ ! "$2" ] || cp -r "$2/usr" "$1"; }""", "sh", _folder, programs.StartsWith("/usr", StringComparison.Ordinal) ? "" : Child.Stores))
        {
            Assert.True(await copy.ExitAsync() == 0, copy.ToString());
            programs = programs.Replace(Child.Stores, _folder, StringComparison.Ordinal);
        }

        using var init = Start($"{programs}/initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-A", "trust", "-U", "postgres", "-D", $"{_folder}/data");
        Assert.True(await init.ExitAsync() == 0, init.ToString());
        _programs = programs;
        await RestartAsync();
    }

    private async Task StopAsync()
    {
        if (_server is { HasExited: false })
        {
            _server.Signal(ProcessSignal.Quit);
            await _server.ExitAsync();
        }

        _server?.Dispose();
    }

    private static ChildProcess Start(string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? Child.Start("setpriv", ["--reuid=65534", "--regid=65534", "--clear-groups", program, .. arguments])
        : Child.Start(program, arguments);
}
