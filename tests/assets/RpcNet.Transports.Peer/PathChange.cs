using System.Diagnostics;
using System.Net;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Transports.Peer;

/// <summary>
/// A server and its client with default settings, in a network namespace of their own. Once they have learned the path,
/// a shell command changes it. Then they print what becomes of a large call, a small one and another large one.
/// </summary>
internal static class PathChange
{
    private const int Port = 4433;

    public static async Task RunAsync(string engine, string command, string kind, bool isCold)
    {
        await using var listener = await RpcListener.StartAsync(
            Engines.Create(engine),
            new IPEndPoint(IPAddress.Loopback, Port),
            new TlsServerOptions
            {
                SelectIdentity = static _ => TestCertificates.Shared.Server,
                ValidateClient = TestCertificates.Shared.Trust,

                // With an old msquic, a listener that asks for certificates would serve only TCP.
                ClientCertificates = engine == "SystemNetQuic+Tcp" ? ClientCertificateMode.None : ClientCertificateMode.Requested,
            },
            [new RpcServer(new RpcServiceMap().AddService<ISizes>(new Sizes()), new RpcServerOptions())]);
        var options = new RpcChannelOptions
        {
            Target = listener.LocalEndPoint,
            Tls = new TlsClientOptions
            {
                TargetHost = "localhost",
                ValidateServer = TestCertificates.Shared.Trust,
                SelectIdentity = static () => TestCertificates.Shared.Client,
            },
        };

        // On a busy machine, compiling an engine takes so long that TCP wins over QUIC, or a call stops waiting for a connection.
        foreach (var part in isCold ? [] : engine.Split('+'))
        {
            await using var warmUp = new RpcChannel(Engines.Create(part), options);
            var untilCompiled = new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(60) };
            await warmUp.CreateClient<ISizes>(untilCompiled).ExchangeAsync([], 0);
        }

        await using var channel = new RpcChannel(Engines.Create(engine), options);
        var sizes = channel.CreateClient<ISizes>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) });
        for (var i = 0; i < 30; i++)
        {
            await sizes.ExchangeAsync(new byte[100_000], 100_000);
        }

        using (var change = Process.Start("sh", ["-c", command]))
        {
            await change.WaitForExitAsync();
            Console.WriteLine($"change: {change.ExitCode}");
        }

        await ReportAsync("large", () => CallAsync(sizes, kind));
        await ReportAsync("small", () => sizes.ExchangeAsync(new byte[10], 10).AsTask());
        await ReportAsync("again", () => CallAsync(sizes, kind));
    }

    private static Task CallAsync(ISizes sizes, string kind) => kind switch
    {
        "request" => sizes.ExchangeAsync(new byte[2000], 10).AsTask(),
        "response" => sizes.ExchangeAsync(new byte[10], 2000).AsTask(),
        "bulk" => sizes.ExchangeAsync(new byte[1 << 20], 1 << 20).AsTask(),
        "stream" => sizes.EchoAsync(Enumerable.Repeat(new byte[2000], 3).ToAsyncEnumerable()).CountAsync().AsTask(),
        _ => CallBesideSmallOnesAsync(sizes),
    };

    // The small calls take the other lane, so the connection as a whole makes progress.
    private static async Task CallBesideSmallOnesAsync(ISizes sizes)
    {
        var large = sizes.ExchangeAsync(new byte[20_000], 10).AsTask();
        while (!large.IsCompleted)
        {
            await Task.WhenAny(sizes.ExchangeAsync(new byte[10], 10).AsTask());
        }

        await large;
    }

    private static async Task ReportAsync(string name, Func<Task> call)
    {
        var start = Stopwatch.GetTimestamp();
        var outcome = "answered";
        try
        {
            await call();
        }
        catch (RpcFaultException e)
        {
            outcome = $"{e.Status} ({e.Message})";
        }

        Console.WriteLine($"{name}: {outcome} after {Stopwatch.GetElapsedTime(start).TotalSeconds:0.00} s");
    }
}
