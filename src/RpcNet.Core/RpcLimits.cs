using RpcNet.Validation;

namespace RpcNet;

/// <summary>Limits for messages and calls. A client or server checks them before it reads a message.</summary>
public sealed record RpcLimits
{
    /// <summary>A frame states the length of its extension in 16 bits.</summary>
    internal const int HighestMetadataBytes = 60 << 10;

    /// <summary>
    /// The largest message that is sent in a lane. Larger ones get a separate stream, and so do small ones while packets are lost.
    /// </summary>
    /// <value>Bytes; default 16 KiB; 0 … 1 MiB.</value>
    [AllowedRange(0, 1 << 20)]
    public int InlinePayloadBytes { get; init; } = 16 * 1024;

    /// <summary>
    /// The largest message that this side accepts: a request, a response, or a message of a stream. The peer's limit applies to messages that
    /// this side sends.
    /// </summary>
    /// <value>Bytes; default 4 MiB; 1 KiB … 1 GiB.</value>
    [AllowedRange(1 << 10, 1 << 30)]
    public int MessageBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The largest metadata of a call, including fault details and the trace context.</summary>
    /// <value>Bytes; default 8 KiB; 1 KiB … 60 KiB.</value>
    [AllowedRange(1 << 10, HighestMetadataBytes)]
    public int MetadataBytes { get; init; } = 8 * 1024;

    /// <summary>
    /// The number of small unary calls in flight on a connection. Streaming calls and calls with a request over
    /// <see cref="InlinePayloadBytes"/> have a separate limit of the same size. Clients delay further calls.
    /// </summary>
    /// <value>Default 1,024; 1 … 65,536.</value>
    [AllowedRange(1, 1 << 16)]
    public int CallsPerConnection { get; init; } = 1024;

    /// <summary>
    /// Bytes that can wait in a lane for a slow peer. Beyond it, a client delays its calls, and a server stops reading the lane.
    /// </summary>
    /// <value>Bytes; default 1 MiB; 64 KiB … 64 MiB.</value>
    [AllowedRange(64 << 10, 64 << 20)]
    public int LaneQueueBytes { get; init; } = 1024 * 1024;

    /// <summary>The number of lanes of a connection. A client opens this many, and a server accepts up to this many.</summary>
    /// <value>Default 2; 1 … 16.</value>
    [AllowedRange(1, 16)]
    public int Lanes { get; init; } = 2;

    /// <exception cref="ArgumentOutOfRangeException">A limit is out of range.</exception>
    internal void Validate()
    {
        OptionRules.ThrowIfWrong(this);
        if (InlinePayloadBytes > MessageBytes)
        {
            throw new ArgumentOutOfRangeException(
                nameof(InlinePayloadBytes), InlinePayloadBytes, $"RpcLimits.InlinePayloadBytes can't exceed RpcLimits.MessageBytes ({MessageBytes}).");
        }
    }
}
