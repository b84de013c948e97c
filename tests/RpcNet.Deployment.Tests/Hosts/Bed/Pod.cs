using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>What a caller saw instead of an answer.</summary>
internal sealed record Failure(DateTimeOffset At, string Method, string Status, string Message, double Milliseconds);

/// <summary>The calls that a pod has made.</summary>
internal sealed record Calls(long Answered, Failure[] Failures, Dictionary<string, long> AnsweredBy, double LongestMilliseconds);

/// <summary>How long the first two calls to a server took, each over a connection of its own.</summary>
internal sealed record FirstCalls(double Milliseconds, double NextMilliseconds);

/// <summary>What a pod sees of its cluster.</summary>
internal sealed record View(string[] Ids, bool HasQuorum);

/// <summary>The program tests/assets/RpcNet.Hosts.Node on a host of its own.</summary>
internal sealed class Pod : IAsyncDisposable
{
    private const string LastWords = "calls ";
    private static readonly TimeSpan ExitLimit = TimeSpan.FromSeconds(45);

    private readonly ChildProcess _process;
    private readonly string _log;
    private readonly HttpClient _http;

    private Pod(NetworkHost host, ChildProcess process, string log)
    {
        Host = host;
        _process = process;
        _log = log;
        _http = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync })
        {
            BaseAddress = new Uri("http://pod:8080"),
            Timeout = TimeSpan.FromSeconds(10),
        };
    }

    /// <summary>The program, built from the working tree.</summary>
    public static string Program { get; } = Repository.Executable(Repository.Assets, "RpcNet.Hosts.Node");

    public NetworkHost Host { get; }

    public string Name => Host.Name;

    /// <summary>What it has logged.</summary>
    public string Log => File.ReadAllText(_log);

    /// <summary>Starts the program with its own host name, hosts file and name server.</summary>
    /// <param name="host">Where it runs.</param>
    /// <param name="program">The program.</param>
    /// <param name="folder">For its files: etc/ replaces the files of that name in /etc.</param>
    /// <param name="environment">Its settings.</param>
    public static Pod Start(NetworkHost host, string program, string folder, IReadOnlyDictionary<string, string> environment)
    {
        // All of these replace themselves, so that the process is the program's in the end.
        const string Script = """
            hostname "$1" && for file in "$2"/etc/*; do mount --bind "$file" "/etc/${file##*/}" || exit 1; done
            exec "$3" >>"$2/log" 2>&1
            """;
        var start = new ProcessStartInfo("nsenter", host.Namespace.Enter("unshare", "--mount", "--uts", "sh", "-c", Script, "sh", host.Name, folder, program))
        {
            RedirectStandardInput = true,
            WorkingDirectory = folder,
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        var log = Path.Combine(folder, "log");
        File.AppendAllText(log, "");
        return new Pod(host, new ChildProcess(start), log);
    }

    /// <summary>What the readiness probe says: null when it's ready.</summary>
    public async Task<string?> FindUnreadyAsync()
    {
        Assert.False(_process.HasExited, $"{Name} has ended:\n{_process.StandardError}{Log}");
        try
        {
            using var response = await _http.GetAsync("/healthz/ready");
            return response.IsSuccessStatusCode ? null : $"{Name} is not ready: {await response.Content.ReadAsStringAsync()}";
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return $"{Name} does not answer: {e.Message}";
        }
    }

    public async Task<View> GetViewAsync() => (await _http.GetFromJsonAsync<View>("/members"))!;

    public async Task<Calls> GetCallsAsync() => (await _http.GetFromJsonAsync<Calls>("/calls"))!;

    /// <summary>Calls another pod from a program that hasn't called it before.</summary>
    public async Task<FirstCalls> CallFirstAsync(Pod other) => (await _http.GetFromJsonAsync<FirstCalls>($"/first-calls/{other.Host.Address}:61000"))!;

    /// <summary>What an operator does about a member that is lost for good.</summary>
    public async Task RemoveFailedAsync(string id)
    {
        using var response = await _http.DeleteAsync($"/members/{id}");
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public void Signal(ProcessSignal signal) => _process.Signal(signal);

    /// <summary>SIGTERM, as Kubernetes ends a pod.</summary>
    /// <returns>All calls that it made, those that were in flight included.</returns>
    public async Task<Calls> StopAsync()
    {
        Signal(ProcessSignal.Terminate);
        using var limit = new CancellationTokenSource(ExitLimit);
        var code = 0;
        try
        {
            code = await _process.ExitAsync(cancellationToken: limit.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{Name} still runs {ExitLimit.TotalSeconds} s after SIGTERM:\n{Log}");
        }

        Assert.True(code == 0, $"{Name} ended with {code}:\n{Log}");
        var line = Log.Split('\n').Last(static l => l.StartsWith(LastWords, StringComparison.Ordinal));
        return JsonSerializer.Deserialize<Calls>(line[LastWords.Length..], JsonSerializerOptions.Web)!;
    }

    /// <summary>SIGKILL.</summary>
    public Task KillAsync() => _process.KillAsync();

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _http.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = Host.Namespace.CreateSocket(Host.Address.AddressFamily);
        try
        {
            await socket.ConnectAsync(Host.Address, context.DnsEndPoint.Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
