using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text.Json;

namespace RpcNet.Samples.Tests.Inference;

/// <summary>samples/Inference as a user starts it, with all of its processes.</summary>
public sealed class Sample : IAsyncLifetime
{
    // It starts where it was built: in the same configuration as the tests.
    private static readonly string s_sample = Repository.Binaries("samples", "Inference");

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory("rpcnet-inference-");
    private readonly HttpClient _http = new();
    private ChildProcess? _director;

    public string Address => $"{_http.BaseAddress}";

    public async ValueTask InitializeAsync()
    {
        _director = Start(
        [
            "--Urls=http://127.0.0.1:0",
            $"--Documentation={Path.Combine(s_sample, "docs/write-services")}",
            $"--RpcNet:Certificates:DevelopmentDirectory={_certificates.FullName}",
        ]);
        _http.BaseAddress = new Uri((await _director.ExpectAsync("🌐 Open ", s_limit)).Split("Open ")[1]);
        await _director.ExpectAsync("The workers have read", s_limit);
    }

    public static ChildProcess Start(string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(s_sample, "Inference.dll"), .. arguments]);
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        return new ChildProcess(start);
    }

    /// <summary>Asks a question, and returns the answer as its parts arrive: some text, and the worker that wrote it.</summary>
    public async IAsyncEnumerable<(string Worker, string Text)> AskAsync(string question)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "chat") { Content = JsonContent.Create(new[] { new { role = "user", text = question } }) };
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        response.EnsureSuccessStatusCode();
        await foreach (var part in SseParser.Create(await response.Content.ReadAsStreamAsync(), static (_, json) => JsonSerializer.Deserialize<JsonElement>(json)).EnumerateAsync())
        {
            Assert.Null(part.Data.GetProperty("error").GetString());
            if (part.Data.GetProperty("text").GetString() is { } text)
            {
                yield return (part.Data.GetProperty("worker").GetString()!, text);
            }
        }
    }

    public async Task KillAsync(string worker) => (await _http.PostAsJsonAsync("kill", new { worker })).EnsureSuccessStatusCode();

    /// <summary>Searches by meaning, and returns the address of the best paragraph.</summary>
    public async Task<string> SearchAsync(string text) =>
        (await _http.GetFromJsonAsync<JsonElement>($"search?text={Uri.EscapeDataString(text)}"))[0].GetProperty("paragraph").GetProperty("address").GetString()!;

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        if (_director is not null)
        {
            // The workers end without their director. They share its output, so that it ends with the last of them.
            _director.Kill();
            await _director.ExitAsync(s_limit);
            _director.Dispose();
        }

        _certificates.Delete(recursive: true);
    }
}
