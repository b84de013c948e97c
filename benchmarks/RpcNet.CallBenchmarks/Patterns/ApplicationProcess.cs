using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;

namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>The processes of the patterns. Their start is measured, so they load no other system, and no JSON before it's over.</summary>
internal static class ApplicationProcess
{
    public const string Server = "application-server";
    public const string Client = "application-client";

    public static async Task<int> RunServerAsync(string system, string certificates)
    {
        var (host, port) = await Find(system).StartServerAsync(certificates);
        Console.WriteLine($"{LineProtocol.Ready} {port}");
        await Task.Factory.StartNew(ServerProcess.Answer, TaskCreationOptions.LongRunning);
        await LoadHost.StopAsync(host);
        return 0;
    }

    public static async Task<int> RunClientAsync(string system, string certificates, int port)
    {
        await using var client = await Find(system).StartClientAsync(certificates, port);
        await client.ConnectAsync();
        LineProtocol.Send(LineProtocol.Ready, ProcessReading.Take());
        await Task.Factory.StartNew(() => ClientProcess.Answer(client), TaskCreationOptions.LongRunning);
        return 0;
    }

    private static IApplication Find(string system) => system.Split('/', 2) switch
    {
        // Where ngtcp2 loads, it's what the default chooses.
        ["rpcnet", "Ngtcp2"] => new RpcNetApplication(engine: null),
        ["rpcnet", var engine] => new RpcNetApplication(engine),
        ["bare", _] => new BareApplication(),
#if PEER_GRPC
        ["grpc", _] => new GrpcApplication(),
#endif
        _ => throw new UsageException($"{system} has no application"),
    };
}
