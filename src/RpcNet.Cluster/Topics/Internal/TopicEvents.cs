using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster.Topics;

internal static partial class TopicEvents
{
    public const string Category = "RpcNet.Cluster.Topics";

    [LoggerMessage(3100, LogLevel.Information, "A subscriber of the topic {Topic} may have missed messages of {Member}: {Reason}")]
    public static partial void Gap(ILogger logger, string topic, string member, string reason);

    [LoggerMessage(3101, LogLevel.Warning,
        "A message of {Member} on the topic {Topic} can't be read, so the subscriber gets a gap: {Reason} ({Suppressed} similar messages suppressed)")]
    public static partial void Unreadable(ILogger logger, NodeId member, string topic, string reason, long suppressed);

    [LoggerMessage(3102, LogLevel.Error, "Messages of {Member} aren't delivered, so the subscriber gets gaps: {Reason}")]
    public static partial void Clash(ILogger logger, string member, string reason);

    [LoggerMessage(3103, LogLevel.Warning,
        "A message on the topic {Topic} has null in {Property}, which is declared without '?', so subscribers with this type get a gap. "
        + "Give it a value, or declare it with '?' ({Suppressed} similar messages suppressed)")]
    public static partial void NullMember(ILogger logger, string topic, string property, long suppressed);

    [LoggerMessage(3104, LogLevel.Warning,
        "This member stops before it has joined its cluster, so no other member gets what it published on the topic {Topic}")]
    public static partial void NeverJoined(ILogger logger, string topic);
}
