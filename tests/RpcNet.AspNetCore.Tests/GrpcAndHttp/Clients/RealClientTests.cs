using System.Diagnostics;
using AspNetCore.Tests.GrpcAndHttp.Http;
using Grpc.Core;

namespace AspNetCore.Tests.GrpcAndHttp.Clients;

/// <summary>Clients of other languages, which eng/setup/clients.sh fetches.</summary>
[Tier(Tier.CI)]
public sealed class RealClientTests(StoreFixture store) : IClassFixture<StoreFixture>, IAsyncLifetime
{
    private const int Limit = 180_000;

    /// <summary>What each script prints: the four kinds of call, then a status with its message and a trailer.</summary>
    private const string Expected = "a b cd e f\nNOT_FOUND no ☺ 2\n";

    private static readonly string Project = Path.Combine(Repository.Root, "tests", "RpcNet.AspNetCore.Tests", "GrpcAndHttp");
    private static readonly string Clients = Path.Combine(Repository.Root, "artifacts", "clients");

    private readonly Deployment _deployment = new()
    {
        Environment = "Production",
        MapFront = static app => app.MapRpcGrpcGateway(Deployment.Target).WithGrpcReflection(),
    };

    private string _folder = null!;

    private string Gateway => _deployment.Front.Http2Address.Authority;

    public async ValueTask InitializeAsync()
    {
        if (TestContext.Current.TestMethod!.MethodName != nameof(GrpcJs_MakesEveryKindOfCall))
        {
            Assert.SkipUnless(Directory.Exists(Path.Combine(Clients, "conda")), "Run RPCNET_TESTS=all eng/setup/clients.sh.");
        }

        Assert.SkipUnless(Directory.Exists(Path.Combine(Clients, "node_modules")), "Run eng/setup/clients.sh.");

        // Below the folder with node_modules, so that scripts find them.
        _folder = Directory.CreateDirectory(Path.Combine(Clients, $"run-{Guid.NewGuid():N}")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Project, "Protos")).Concat(Directory.GetFiles(Path.Combine(Project, "Clients"))))
        {
            File.Copy(file, Path.Combine(_folder, Path.GetFileName(file)));
        }

        await _deployment.StartAsync();
        _deployment.Script.Ask = static (note, _) =>
            note.Text == "fail" ? throw new RpcException(new Status(StatusCode.NotFound, "no ☺"), new Metadata { { "tray", "2" } }) : Task.FromResult(note);
    }

    public async ValueTask DisposeAsync()
    {
        await _deployment.DisposeAsync();
        if (_folder is not null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Fact(Timeout = Limit)]
    [Tier(Tier.Nightly)]
    public async Task Grpcurl_NeedsNoProtoFile()
    {
        var grpcurl = Path.Combine(Clients, "conda/bin/grpcurl");

        Assert.StartsWith("doors.v1.Probe\ngrpc.health.v1.Health\n", await RunAsync(grpcurl, "-plaintext", Gateway, "list"));
        Assert.Contains("SERVING", await RunAsync(grpcurl, "-plaintext", Gateway, "grpc.health.v1.Health/Check"));
        Assert.Contains("\"cd\"", await RunAsync(grpcurl, "-plaintext", "-H", "authorization: Bearer ann", "-d", """{"text":"c"} {"text":"d"}""", Gateway, "doors.v1.Probe/Upload"));
        Assert.Contains("Unauthenticated", (await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(grpcurl, "-plaintext", Gateway, "doors.v1.Probe/Ask"))).Message);
    }

    [Fact(Timeout = Limit)]
    [Tier(Tier.Nightly)]
    public async Task Grpcio_MakesEveryKindOfCall()
    {
        var python = Path.Combine(Clients, "conda/bin/python");
        await RunAsync(python, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", "--grpc_python_out=.", "notes.proto", "probe.proto");

        Assert.Equal(Expected, await RunAsync(python, "-X", "utf8", "client.py", Gateway));
    }

    [Fact(Timeout = Limit)]
    public async Task GrpcJs_MakesEveryKindOfCall() => Assert.Equal(Expected, await RunAsync("node", "client.cjs", Gateway));

    [Fact(Timeout = Limit)]
    [Tier(Tier.Nightly)]
    public async Task OpenApiTypeScript_CompilesAndKeepsALong()
    {
        var site = store.Deployment.Front.Http;
        await File.WriteAllTextAsync(Path.Combine(_folder, "store.json"), await site.GetStringAsync("/openapi/v1.json"));
        await RunAsync(Path.Combine(Clients, "node_modules/.bin/openapi-typescript"), "store.json", "-o", "store.d.ts");
        await RunAsync(Path.Combine(Clients, "node_modules/.bin/tsc"), "--strict", "--module", "nodenext", "--target", "es2022", "--skipLibCheck", "client.mts");

        Assert.Equal("9007199254740993 tea\n409 SoldOut\n", await RunAsync("node", "client.mjs", site.BaseAddress!.ToString()));
    }

    [Fact(Timeout = Limit)]
    [Tier(Tier.Nightly)]
    public async Task Curl_CallsStreamsAndUploads()
    {
        var service = $"{store.Deployment.Front.Http.BaseAddress}doors.v1.Store";

        Assert.Equal("data: \"0\"\n\n", await RunAsync("curl", "-sS", "--json", """{"count":1}""", $"{service}/Count"));
        Assert.Equal($"\"a 1 {new FileInfo(Path.Combine(_folder, "probe.proto")).Length}\"", await RunAsync("curl", "-sS", "-X", "POST", "-T", "probe.proto", $"{service}/Save?name=a&sizes=1"));
        Assert.Contains("Send application/json", await RunAsync("curl", "-sS", "-d", "{}", $"{service}/Ping"));
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = _folder };
        start.Environment["no_proxy"] = start.Environment["NO_PROXY"] = "127.0.0.1";
        var result = await Shell.TryAsync(start, cancellationToken: TestContext.Current.CancellationToken);
        return result.ExitCode == 0 ? result.StandardOutput : throw new InvalidOperationException($"{program} failed: {result.Output}");
    }
}
