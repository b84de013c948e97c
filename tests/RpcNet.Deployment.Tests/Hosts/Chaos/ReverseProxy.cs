using System.Diagnostics;
using System.Text.RegularExpressions;
using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts.Chaos;

/// <summary>nginx or HAProxy on a host of its own. A reload closes the old connections after a second.</summary>
internal sealed class ReverseProxy(NetworkHost host, string program, string[] arguments) : IAsyncDisposable
{
    public const int Port = 8000;

    private static readonly string Unpacked = Path.Combine(Repository.Root, "artifacts", "proxies");

    private ChildProcess? _process;

    /// <summary>Forwards WebSockets with the guide's block.</summary>
    public static ReverseProxy CreateNginx(NetworkHost host, string server, string folder)
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs/run-a-cluster/agents.md"));
        string[] modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        var file = Path.Combine(folder, "nginx.conf");
        File.WriteAllText(file, $$"""
            daemon off;
            user root;
            pid {{folder}}/nginx.pid;
            worker_shutdown_timeout 1s;
            events {}
            http {
                access_log off;
                {{string.Concat(modules.Select(module => $"{module}_temp_path {folder}/{module};"))}}
                upstream shop { server {{server}} max_fails=0; }
                server {
                    listen {{Port}};
                    {{Regex.Match(guide, @"```nginx\s+(location[^`]+)```").Groups[1].Value}}
                }
            }
            """);
        return new ReverseProxy(host, Find("nginx"), ["-p", folder, "-c", file, "-g", "error_log stderr;"]);
    }

    /// <param name="mode">"tcp" or "http".</param>
    public static ReverseProxy CreateHAProxy(NetworkHost host, string server, string folder, string mode)
    {
        var file = Path.Combine(folder, "haproxy.cfg");
        File.WriteAllText(file, $"""
            global
                maxconn 200
                hard-stop-after 1s
            listen shop
                mode {mode}
                bind :{Port}
                timeout connect 5s
                timeout client 50s
                timeout server 50s
                server only {server}

            """);
        return new ReverseProxy(host, Find("haproxy"), ["-W", "-db", "-f", file]);
    }

    public Task StartAsync()
    {
        var start = new ProcessStartInfo("nsenter", host.Namespace.Enter([program, .. arguments]));
        var libraries = Path.Combine(Unpacked, "usr", "lib");
        if (Directory.Exists(libraries))
        {
            start.Environment["LD_LIBRARY_PATH"] = string.Join(':', [libraries, .. Directory.GetDirectories(libraries)]);
        }

        _process = new ChildProcess(start);
        return Eventually.True(async () => (await ListSocketsAsync("listening")).Length > 0, _process.ToString);
    }

    public Task KillAsync() => _process!.KillAsync(entireProcessTree: true);

    /// <summary>Returns when the old worker has closed its connections.</summary>
    public async Task ReloadAsync()
    {
        var old = await ListSocketsAsync("established");
        _process!.Signal(ProcessSignal.Hangup);
        await Eventually.True(async () => !old.Intersect(await ListSocketsAsync("established")).Any(), _process.ToString);
    }

    public ValueTask DisposeAsync() => _process?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static string Find(string name)
    {
        var path = Array.Find([$"/usr/sbin/{name}", $"{Unpacked}/usr/sbin/{name}"], File.Exists);
        Assert.SkipWhen(path is null, $"{name} is missing; eng/setup/proxies.sh gets it.");
        return path;
    }

    /// <summary>The remote addresses of the sockets on the proxy's port.</summary>
    private async Task<string[]> ListSocketsAsync(string state)
    {
        var lines = await Shell.RunAsync("nsenter", host.Namespace.Enter("ss", "-tnH", "state", state, $"sport = :{Port}"));
        return [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Trim().Split(' ')[^1])];
    }
}
