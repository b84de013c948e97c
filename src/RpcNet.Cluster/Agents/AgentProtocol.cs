using System.Net.Security;
using RpcNet.Cluster.Links;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>Why a client connects to a hub: the first byte on its first stream.</summary>
internal enum HubRequest : byte
{
    /// <summary>It's an agent.</summary>
    Register = 1,

    /// <summary>It follows the hub's agents and calls them.</summary>
    Watch = 2,

    /// <summary>It calls more agents than one connection has streams.</summary>
    Call = 3,
}

/// <summary>The first byte of each later frame on the first stream.</summary>
internal enum AgentNotice : byte
{
    /// <summary>The agent takes calls through this hub.</summary>
    Present = 1,

    /// <summary>The agent has stopped, or was thrown out.</summary>
    Gone = 2,

    /// <summary>The agent is no longer at this hub, and may appear at another.</summary>
    Absent = 3,

    /// <summary>To a caller: it has been told of all present agents.</summary>
    Complete = 4,

    /// <summary>To an agent: it should make a new connection.</summary>
    Move = 5,

    /// <summary>To a caller: the agent has fallen silent, or answers again.</summary>
    State = 6,
}

/// <summary>What agents and their callers say to a hub, which is a member that accepts agents.</summary>
internal static class AgentProtocol
{
    public const int MaxFrameBytes = 4096;

    public static readonly SslApplicationProtocol Alpn = new("rpcnet-agent/1");
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    public static ValueTask WriteAsync(Link link, AgentNotice notice, CancellationToken cancellationToken) =>
        link.WriteFieldsAsync(writer => writer.Write((byte)notice), isLast: false, cancellationToken);

    /// <returns>Null if the stream or its connection has ended.</returns>
    public static async Task<AgentNotice?> ReadAsync(Link link, CancellationToken cancellationToken)
    {
        try
        {
            return await link.ReadAsync(cancellationToken).ConfigureAwait(false) is [var notice, ..] ? (AgentNotice)notice : null;
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            return null;
        }
    }

    public static string Describe(Exception e) => e switch
    {
        OperationCanceledException => "it doesn't answer",
        TransportException { Error: TransportError.ApplicationProtocolMismatch } =>
            "this port doesn't accept agents. Call AcceptAgents() there. For a web server, use a URL such as wss://hub.example/rpc",
        TransportException { ApplicationErrorCode: RpcErrorCode.Unauthorized } =>
            "it says that this process's certificate is missing, revoked or expired",
        TransportException transport => Faults.Describe(transport),
        _ => e.Message.TrimEnd('.'),
    };
}
