namespace RpcNet.Framing;

/// <summary>The type of a stream: a varint (RFC 9000 section 16) at its beginning.</summary>
internal static class StreamType
{
    public const long Control = 0;
    public const long Lane = 1;
    public const long Call = 2;
    public const long LargeResponse = 3;
}

/// <summary>Application error codes of streams and connections.</summary>
internal static class RpcErrorCode
{
    public const long NoError = 0;
    public const long Cancelled = 1;
    public const long ProtocolViolation = 2;
    public const long LimitExceeded = 3;
    public const long InternalError = 4;
    public const long ApplicationProtocolNotServed = 5;
    public const long Draining = 6;
    public const long Unauthorized = 7;
    public const long DeadlineExceeded = 8;
}

/// <summary>Keys in the extension of a frame.</summary>
internal static class ExtensionKey
{
    public const int TimeoutMicroseconds = 1;
    public const int TraceParent = 2;
    public const int TraceState = 3;
    public const int Metadata = 4;
    public const int Trailers = 5;
    public const int Message = 6;
    public const int Details = 7;
    public const int Codec = 8;
    public const int Method = 9;
    public const int Error = 10;
    public const int Invalid = 11;
    public const int Baggage = 12;
    public const int Forwarded = 13;
    public const int Ticket = 14;
    public const int Sent = 15;
    public const int User = 16;
    public const int Slot = 17;
    public const int HeldLimits = 18;
    public const int Stream = 19;
    public const int Range = 20;
    public const int Hashed = 21;
}

/// <summary>RpcNet's own codecs besides MessagePack.</summary>
internal static class Codecs
{
    /// <summary>What the marshallers of a gRPC method write, which is usually protobuf.</summary>
    public const byte Grpc = 2;
}

/// <summary>Keys in SETTINGS.</summary>
internal static class SettingKey
{
    public const int MaxInlinePayloadBytes = 1;
    public const int MaxMessageBytes = 2;
    public const int MaxMetadataBytes = 3;
    public const int MaxCallsPerConnection = 4;
    public const int MaxLanes = 5;
    public const int Decompresses = 6;
    public const int HostId = 7;
    public const int SendsAccepted = 8;
    public const int IdleTimeout = 9;
    public const int TetherToken = 10;
    public const int TetherPort = 11;
    public const int ReadsArgumentForms = 12;
    public const int ReadsForwarded = 13;
    public const int ClusterHash = 14;
    public const int NodeHash = 15;
    public const int Clock = 16;
    public const int AcceptsUsers = 17;
    public const int SlotServer = 18;
    public const int Unhealthy = 19;
    public const int OwnAddress = 20;
    public const int PauseTimeout = 21;
    public const int SpareCalls = 22;
    public const int Process = 23;
    public const int MemberId = 32;
    public const int LastOfMemberId = 39;
    public const int LimitedMethod = 1024;
    public const int LastLimitedMethod = 1535;
}

/// <summary>The reason for a CANCEL frame.</summary>
internal static class CancelReason
{
    public const uint Cancelled = 0;
    public const uint DeadlineExceeded = 1;
}

/// <summary>Fixed limits of the protocol.</summary>
internal static class WireLimits
{
    public const int MethodsPerLane = 4096;
    public const int MethodNameBytes = 1024;

    /// <summary>The number of response streams that a client allows at a time.</summary>
    public static int MaxResponseStreams(int callsPerConnection) => Math.Min(callsPerConnection, 256);
}
