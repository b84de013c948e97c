using System.Net;
using RpcNet.Cluster.Agents;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Agents;

/// <summary>Talks to a hub without the checks of a real agent, and serves nothing.</summary>
internal sealed class RawAgent(ITransport transport, IPEndPoint hub, TlsIdentity? identity, TimeProvider time)
{
    private int _processes;

    public async Task<HubConnection> RegisterAsync(string name, params KeyValuePair<string, string>[] tags)
    {
        var connection = await AskAsync(writer =>
        {
            writer.Write((byte)HubRequest.Register);
            new AgentRecord(name, ++_processes, Sequence: 1, tags).Write(writer);
            writer.Write(false);
        });
        await AgentProtocol.WriteAsync(connection.Control, AgentNotice.Present, default);
        return connection;
    }

    /// <summary>Connects as a caller outside the cluster.</summary>
    public Task<HubConnection> CallAsync(HubRequest request) => AskAsync(writer =>
    {
        writer.Write((byte)request);
        writer.Write("");
        writer.Write(true);
    });

    public Task<HubConnection> AskAsync(Action<BinaryWriter> request) => HubConnection.OpenAsync(
        transport,
        new TransportConnectOptions
        {
            EndPoint = hub,
            ApplicationProtocols = [AgentProtocol.Alpn],
            Tls = new TlsClientOptions { SelectIdentity = () => identity, ValidateServer = static _ => null },
        },
        request,
        time,
        default);

    /// <returns>The refusal, or "accepted".</returns>
    public static async Task<string> TryAsync(Task<HubConnection> connecting)
    {
        try
        {
            await (await connecting).DisposeAsync();
            return "accepted";
        }
        catch (IOException e)
        {
            return AgentProtocol.Describe(e);
        }
    }
}
