using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Threading.Channels;
using RpcNet.Client;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Transports.Peer;

/// <summary>None of its methods may run twice, so a lost connection shows.</summary>
[RpcService("tests.Once")]
public interface IOnce
{
    Task<string> CallAsync(bool waits);

    IAsyncEnumerable<int> EchoAsync(IAsyncEnumerable<int> items);
}

public sealed class Once : IOnce
{
    public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<string> CallAsync(bool waits)
    {
        if (waits)
        {
            Started.SetResult();
            await Released.Task;
        }

        return "answered";
    }

    public IAsyncEnumerable<int> EchoAsync(IAsyncEnumerable<int> items) => items;
}

/// <summary>Clients whose calls must survive what happens to their network or process.</summary>
internal sealed class RunningCalls(RpcServer server) : IConnectionHandler
{
    private const int Port = 4433;

    private readonly ConcurrentQueue<string> _protocols = [];

    public SslApplicationProtocol ApplicationProtocol => server.ApplicationProtocol;

    /// <summary>Runs a server and its client in a network namespace of their own, and a shell command during their calls.</summary>
    public static async Task RunAsync(string engine, IPAddress target, string command)
    {
        var identity = TestCertificates.Shared.Server;
        var service = new Once();
        var handler = new RunningCalls(new RpcServer(new RpcServiceMap().AddService<IOnce>(service), new RpcServerOptions()));
        await using var listener = await RpcListener.StartAsync(
            Engines.Create(engine),
            new IPEndPoint(target.GetAddressBytes().Length == 4 ? IPAddress.Any : IPAddress.IPv6Any, Port),
            new TlsServerOptions { SelectIdentity = _ => identity, ClientCertificates = ClientCertificateMode.None },
            [handler]);
        await using var channel = CreateChannel(engine, new IPEndPoint(target, Port));
        var client = channel.CreateClient<IOnce>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) });
        var running = client.CallAsync(waits: true);
        await await Task.WhenAny(service.Started.Task, running);
        var items = Channel.CreateUnbounded<int>();
        items.Writer.TryWrite(1);
        await using var stream = client.EchoAsync(items.Reader.ReadAllAsync()).GetAsyncEnumerator();
        await stream.MoveNextAsync();

        Console.WriteLine($"connections: {string.Join(' ', handler._protocols)}.");
        using (var change = Process.Start("sh", ["-c", command]))
        {
            await change.WaitForExitAsync();
            Console.WriteLine($"change: {change.ExitCode}");
        }

        var added = client.CallAsync(waits: false);
        service.Released.SetResult();
        items.Writer.TryWrite(2);
        Console.WriteLine($"running: {await running}");
        Console.WriteLine($"new: {await added}");
        Console.WriteLine($"stream: {await stream.MoveNextAsync()} {stream.Current}");
    }

    /// <summary>Calls once for each line of the input, on the thread that has read it.</summary>
    public static async Task CallOnRequestAsync(string engine, int port, int pauseSeconds)
    {
        await using var channel = CreateChannel(engine, new IPEndPoint(IPAddress.Loopback, port), pauseSeconds);
        var client = channel.CreateClient<IOnce>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(30) });

        // An open stream keeps the first connection from closing.
        var items = Channel.CreateUnbounded<int>();
        items.Writer.TryWrite(1);
        await using var stream = client.EchoAsync(items.Reader.ReadAllAsync()).GetAsyncEnumerator();
        await stream.MoveNextAsync();
        while (Console.ReadLine() is not null)
        {
            Console.WriteLine(await client.CallAsync(waits: false));
        }
    }

    public Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        _protocols.Enqueue(connection.Path.Protocol);
        return server.HandleConnectionAsync(connection, cancellationToken);
    }

    private static RpcChannel CreateChannel(string engine, IPEndPoint target, int pauseSeconds = 40) => new(
        Engines.Create(engine),
        new RpcChannelOptions
        {
            Target = target,
            PauseTimeout = TimeSpan.FromSeconds(pauseSeconds),
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = static _ => null },

            // A busy machine needs seconds to compile both sides of the first connection.
            ConnectTimeout = TimeSpan.FromSeconds(20),
        });
}
