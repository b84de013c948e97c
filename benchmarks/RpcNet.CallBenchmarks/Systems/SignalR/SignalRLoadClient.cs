using System.Diagnostics;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>SignalR's client with MessagePack. SignalR doesn't balance calls, so this class uses its servers in turn.</summary>
internal sealed class SignalRLoadClient(IReadOnlyList<ServerAddress> servers) : LoadClient
{
    private readonly HubConnection[] _connections = [.. servers.Select(CreateConnection)];
    private uint _turn;

    private HubConnection Next => _connections[Interlocked.Increment(ref _turn) % _connections.Length];

    public override Task ConnectAsync() => Task.WhenAll(_connections.Select(static c => c.StartAsync()));

    public override async Task CallAsync(byte[] payload, int worker, Workload workload)
    {
        var message = new EchoMessage(payload);
        while (!workload.Stopped)
        {
            var started = Stopwatch.GetTimestamp();
            try
            {
                Check((await Next.InvokeAsync<EchoMessage>("Unary", message)).Payload.Length, payload.Length);
                workload.Completed(started);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override async Task OrderAsync(Order order, Workload workload)
    {
        while (await workload.NextCallAsync() is { } due)
        {
            try
            {
                Check((await Next.InvokeAsync<Order>("Order", order)).Lines.Count, order.Lines.Count);
                workload.Completed(due);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }
    }

    private static HubConnection CreateConnection(ServerAddress server) => new HubConnectionBuilder()
        .WithUrl($"https://127.0.0.1:{server.Port}/echo", HttpTransportType.WebSockets, options =>
        {
            options.SkipNegotiation = true;
            options.WebSocketConfiguration = socket =>
                socket.RemoteCertificateValidationCallback = (_, shown, _, _) => LoadCertificate.IsExpected(shown, server);
        })
        .AddMessagePackProtocol()
        .Build();
}
