using System.Diagnostics;
using RpcNet.AI.Tests.Processes;

namespace RpcNet.AI.Tests.Servers;

/// <summary>llama.cpp or Ollama on loopback, with <see cref="AlphabetModel"/> as "tiny".</summary>
internal sealed class RealServer : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-model-");
    private ChildProcess? _process;

    public Uri Address { get; } = new($"http://{Ports.FindAddress()}");

    public static Task<RealServer> StartLlamaCppAsync(params string[] arguments) => StartAsync("llama.cpp", "llama-server", async (server, program) =>
    {
        server._process = server.Run(program, ["--model", "tiny.gguf", "--host", "127.0.0.1", "--port", $"{server.Address.Port}", "--threads", "1", "--offline", .. arguments]);
        await server.WaitAsync("health");
    });

    /// <param name="continues">Whether the template leaves the assistant's last message open.</param>
    public static Task<RealServer> StartOllamaAsync(bool continues) => StartAsync("ollama", "ollama", async (server, program) =>
    {
        var template = continues
            ? """{{ range $i, $m := .Messages }}{{ .Role }}>{{ .Content }}{{ if and (eq .Role "user") (eq (len (slice $.Messages $i)) 1) }} assistant>{{ end }}{{ end }}"""
            : "{{ range .Messages }}{{ .Role }}>{{ .Content }} {{ end }}assistant>";
        await File.WriteAllTextAsync(Path.Combine(server._folder.FullName, "Modelfile"), $"FROM ./tiny.gguf\nPARAMETER num_thread 1\nTEMPLATE \"\"\"{template}\"\"\"\n");
        server._process = server.Run(program, "serve");
        await server.WaitAsync("");
        using var creation = server.Run(program, "create", "tiny");
        Assert.True(await creation.ExitAsync(TimeSpan.FromMinutes(1)) == 0, creation.Output);
    });

    public Task KillAsync() => _process?.KillAsync(entireProcessTree: true) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process?.Dispose();
        _folder.Delete(recursive: true);
    }

    private static async Task<RealServer> StartAsync(string package, string name, Func<RealServer, string, Task> start)
    {
        var program = Path.Combine(Repository.Root, "artifacts", "model-servers", package, "bin", name);
        Assert.SkipUnless(File.Exists(program), $"{package} is missing. Run eng/setup/model.sh.");
        var server = new RealServer();
        try
        {
            AlphabetModel.Write(Path.Combine(server._folder.FullName, "tiny.gguf"));
            await start(server, program);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private ChildProcess Run(string program, params string[] arguments)
    {
        return new ChildProcess(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _folder.FullName,
            Environment = { ["HOME"] = _folder.FullName, ["OLLAMA_HOST"] = Address.Authority, ["OLLAMA_NO_CLOUD"] = "1" },
        });
    }

    private async Task WaitAsync(string path)
    {
        using var http = new HttpClient();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            try
            {
                await http.GetStringAsync(new Uri(Address, path), limit.Token);
                return;
            }
            catch (HttpRequestException) when (!_process!.HasExited)
            {
                await Task.Delay(50, limit.Token);
            }
        }
    }
}
