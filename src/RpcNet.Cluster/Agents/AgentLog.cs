using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster.Agents;

internal static partial class AgentLog
{
    public const string Category = "RpcNet.Agents";

    [LoggerMessage(3300, LogLevel.Information, "Accepted the agent {Agent} from {RemoteEndPoint}")]
    public static partial void Accepted(ILogger logger, string agent, string remoteEndPoint);

    [LoggerMessage(3301, LogLevel.Information, "The agent {Agent} leaves this member: {Reason}")]
    public static partial void Left(ILogger logger, string agent, string reason);

    [LoggerMessage(3302, LogLevel.Warning,
        "Refused an agent, or a caller of agents, at {RemoteEndPoint}: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void Refused(ILogger logger, string remoteEndPoint, string reason, long suppressed);

    [LoggerMessage(3303, LogLevel.Debug, "The connection of an agent, or a caller of agents, at {RemoteEndPoint} ended: {Reason}")]
    public static partial void ConnectionEnded(ILogger logger, IPEndPoint remoteEndPoint, string reason);

    [LoggerMessage(3304, LogLevel.Information, "The agent {Agent} takes calls through the member at {Member} ({Protocol})")]
    public static partial void Connected(ILogger logger, string agent, EndPoint member, string protocol);

    [LoggerMessage(3305, LogLevel.Warning, "No member takes this agent, so it gets no calls. It keeps trying. {Reason}")]
    public static partial void Unconnected(ILogger logger, string reason);

    [LoggerMessage(3306, LogLevel.Information, "This agent was asked to move, but stays until another member takes it. {Reason}")]
    public static partial void Stays(ILogger logger, string reason);

    [LoggerMessage(3307, LogLevel.Warning, "This agent has lost its connection to the member at {Member}: {Reason}")]
    public static partial void Lost(ILogger logger, EndPoint member, string reason);

    [LoggerMessage(3308, LogLevel.Warning, "The agents of the member {Member} can't be called: {Reason}")]
    public static partial void HubUnreachable(ILogger logger, string member, string reason);

    [LoggerMessage(3309, LogLevel.Warning, "The agent {Agent} is missing. It was last seen at {LastSeen:u}")]
    public static partial void Missing(ILogger logger, string agent, DateTimeOffset? lastSeen);
}
