using System.Net;
using Npgsql;
using RpcNet.Coordination.Tests.Support;

namespace RpcNet.Coordination.Tests.Stores;

/// <summary>A real PostgreSQL on loopback. It starts when a test first needs it.</summary>
public sealed class PostgreSqlServer : IAsyncDisposable
{
    private static readonly string? Installed = new[] { "/usr/lib/postgresql", $"{Child.Stores}/usr/lib/postgresql" }.Where(Directory.Exists)
        .SelectMany(Directory.GetDirectories).LastOrDefault(static version => File.Exists($"{version}/bin/initdb"));

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"rpcnet-postgresql-{Guid.NewGuid():N}");
    private Task? _starting;
    private Child? _server;

    public IPEndPoint Address { get; } = new(IPAddress.Loopback, Child.FindPort());

    public static string ConnectTo(IPEndPoint address, string database, string user = "postgres") => $"Host={address.Address};Port={address.Port};Username={user};Database={database}";

    /// <returns>The name of a new, empty database.</returns>
    public async Task<string> CreateDatabaseAsync()
    {
        Assert.SkipWhen(Installed is null, "PostgreSQL is missing; eng/stores-prerequisites.sh gets it.");
        await (_starting ??= StartAsync());
        var name = $"test_{Guid.NewGuid():N}";
        await QueryAsync<object>("postgres", $"CREATE DATABASE {name}");
        return name;
    }

    public async Task<T?> QueryAsync<T>(string database, string sql)
    {
        await using var connection = new NpgsqlConnection(ConnectTo(Address, database));
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync() is T value ? value : default;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is { HasExited: false })
        {
            _server.Signal(Child.Quit);
            await _server.ExitAsync();
        }

        _server?.Dispose();
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private async Task StartAsync()
    {
        // PostgreSQL refuses to run as root, and another user may not be able to read the clone.
        var programs = $"{Installed}/bin";
        using (var copy = new Child("sh", "-c", """mkdir -m 777 "$1" && { [ ! "$2" ] || cp -r "$2/usr" "$1"; }""", "sh", _folder, programs.StartsWith("/usr", StringComparison.Ordinal) ? "" : Child.Stores))
        {
            Assert.True(await copy.ExitAsync() == 0, copy.ToString());
            programs = programs.Replace(Child.Stores, _folder, StringComparison.Ordinal);
        }

        using var init = Start($"{programs}/initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-A", "trust", "-U", "postgres", "-D", $"{_folder}/data");
        Assert.True(await init.ExitAsync() == 0, init.ToString());
        _server = Start($"{programs}/postgres", "-D", $"{_folder}/data", "-h", "127.0.0.1", "-p", $"{Address.Port}", "-k", "", "-c", "fsync=off", "-c", "jit=off");
        await Child.WaitAsync(() => Task.FromResult(_server.Lines.Any(static l => l.Contains("ready to accept connections", StringComparison.Ordinal))), _server.ToString);
    }

    private static Child Start(string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? new Child("setpriv", ["--reuid=65534", "--regid=65534", "--clear-groups", program, .. arguments])
        : new Child(program, arguments);
}
