using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.AspNetCore.Tests.WebSockets;

namespace RpcNet.Samples.Tests.FileTransfer;

/// <summary>The sample in a real browser behind nginx, with real processes.</summary>
[Tier(Tier.CI)]
public sealed class DocumentServiceTests : IAsyncDisposable
{
    private const string Name = "Müller 1.txt";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("rpcnet-documents-").FullName;
    private readonly string _seed = Ports.FindAddress().ToString();
    private readonly List<ChildProcess> _processes = [];
    private readonly Proxies _proxies = new();
    private readonly Browser _browser = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public DocumentServiceTests() => Directory.CreateDirectory(Temp);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Temp => Path.Combine(_folder, "temp");

    [Fact]
    public async Task Document_AWorkerIsKilledInEachPhase_ArrivesConverted()
    {
        var original = new byte[50_000_000];
        new Random(1).NextBytes(original);
        await File.WriteAllBytesAsync(Path.Combine(_folder, Name), original, Token);
        var port = Ports.Find();

        // The file doesn't fit into the front end's heap.
        await StartAsync(heapBytes: 40 << 20, $"--Urls=http://127.0.0.1:{port}", $"--RpcNet:Listen:Address={_seed}");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => StartAsync(heapBytes: 0, "--Role=worker")));
        await WaitForWorkerAsync($"http://127.0.0.1:{port}");
        using var valve = new Valve(port);
        var settings = "client_max_body_size 64m; location / { proxy_pass http://shop; }";
        var site = await _proxies.StartNginxAsync(endsTls: false, [valve.Port], settings);
        await using var tab = await _browser.OpenAsync($"http://127.0.0.1:{site}/");
        var page = tab.Page;

        await valve.HoldAsync(() => page.GetByLabel("File").SetInputFilesAsync(Path.Combine(_folder, Name)), () => KillAsync("Receiving"));

        // Behind a proxy that buffers the events, the job would be over by now.
        await page.WaitForFunctionAsync("document.querySelector('progress').value > 0");
        await KillAsync("Converting");
        await Assertions.Expect(page.Locator("output")).ToHaveTextAsync("Done.");

        var downloading = page.WaitForDownloadAsync();
        await valve.HoldAsync(() => page.GetByRole(AriaRole.Link).ClickAsync(), () => KillAsync("Sending"));
        var download = await downloading;

        await using var result = File.OpenRead(await download.PathAsync());
        var expected = Array.ConvertAll(original, static b => b is >= (byte)'a' and <= (byte)'z' ? (byte)(b - 32) : b);
        Assert.Equal(SHA256.HashData(expected), SHA256.HashData(result));
        Assert.Equal(Name, download.SuggestedFilename);
        tab.AssertNoErrors();
        var lines = _processes.SelectMany(static p => p.Lines).ToList();
        Assert.Equal(2, lines.Count(static line => line.Contains("Receiving", StringComparison.Ordinal)));
        Assert.Single(lines, static line => Regex.IsMatch(line, "Converting .* from [1-9]"));
        Assert.Single(lines, static line => Regex.IsMatch(line, "Sending .* from [1-9]"));
        Assert.Empty(Directory.GetFiles(Temp));
    }

    [Fact]
    public async Task Upload_WithoutAFolderForItsCopy_Arrives()
    {
        Directory.Delete(Temp);
        var url = $"http://127.0.0.1:{Ports.Find()}";
        var front = await StartAsync(heapBytes: 0, $"--Urls={url}", $"--RpcNet:Listen:Address={_seed}");
        await StartAsync(heapBytes: 0, "--Role=worker");
        await WaitForWorkerAsync(url);
        using var content = new ByteArrayContent(new byte[1_000_000]);
        var id = Guid.NewGuid();

        using var response = await _http.PostAsync($"{url}/files.v1.Documents/Upload?id={id}&name=a", content, Token);

        response.EnsureSuccessStatusCode();
        Assert.Equal(1_000_000, new FileInfo(Path.Combine(_folder, "files", $"{id}.in")).Length);
        await front.ExpectAsync("An upload goes on without a copy", Limit);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _browser.DisposeAsync();
        await _proxies.DisposeAsync();
        _processes.ForEach(static process => process.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<ChildProcess> StartAsync(int heapBytes, params string[] arguments)
    {
        var start = new ProcessStartInfo(Repository.Executable("samples", "FileTransfer"), arguments)
        {
            WorkingDirectory = Path.Combine(Repository.Root, "samples", "FileTransfer"),
            Environment =
            {
                ["DOTNET_ENVIRONMENT"] = "Development",
                ["DOTNET_GCHeapHardLimit"] = $"{heapBytes:x}",
                ["ASPNETCORE_TEMP"] = Temp,
                ["Folder"] = Path.Combine(_folder, "files"),
                ["RpcNet__Cluster__Seeds__0"] = _seed,
                ["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_folder, "certs"),
            },
        };
        var process = new ChildProcess(start);
        _processes.Add(process);
        await process.ExpectAsync("Application started", Limit);
        return process;
    }

    /// <summary>The front end learns of a worker by gossip. Only a worker checks the name, and its handler doesn't start.</summary>
    private Task WaitForWorkerAsync(string url) => Eventually.True(
        async () =>
        {
            using var response = await _http.PostAsync($"{url}/files.v1.Documents/Upload?id={Guid.Empty}&name=", content: null, Token);
            return response.StatusCode == HttpStatusCode.BadRequest;
        },
        _processes[0].ToString);

    /// <summary>Kills the worker that has begun a phase.</summary>
    private async Task KillAsync(string phase)
    {
        ChildProcess? worker = null;
        await Eventually.True(() => (worker = _processes.Find(HasBegun)) is not null);
        await worker!.KillAsync();

        bool HasBegun(ChildProcess process) => !process.HasExited && process.Output.Contains(phase, StringComparison.Ordinal);
    }
}
