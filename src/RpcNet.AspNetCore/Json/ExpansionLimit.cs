using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>What the JSON of a request may become. "{}" can stand for an object with many members.</summary>
/// <param name="MaxMessageBytes">The limit for the JSON itself.</param>
/// <param name="Setting">Its configuration key.</param>
internal readonly record struct ExpansionLimit(int MaxMessageBytes, string Setting)
{
    /// <summary>Leaves room for a request that's all doubles: "0," becomes nine bytes.</summary>
    private const int PayloadFactor = 5;

    public long MaxPayloadBytes { get; private init; } = Math.Min(PayloadFactor * (long)MaxMessageBytes, 1 << 30);

    public long MaxObjectBytes { get; private init; } = AllocationLimit.GetMaxBytes(MaxMessageBytes);

    /// <summary>Returns lower limits, for a request that can only have that many bytes now.</summary>
    public ExpansionLimit Within(long bytes) =>
        this with { MaxPayloadBytes = Math.Min(MaxPayloadBytes, bytes / 2), MaxObjectBytes = Math.Min(MaxObjectBytes, bytes) };

    public RpcFaultException CreateFault(ExpansionException cause)
    {
        var limit = cause.IsOfObjects
            ? $"{MaxObjectBytes} bytes of objects"
            : $"{MaxPayloadBytes} bytes with the members that it leaves out";
        var message = $"The request expands to more than the limit of {limit}. The limit depends on {Setting} and the server's memory.";
        return new(RpcStatusCode.ResourceExhausted, message)
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Local,
            PublicMessage = message,
        };
    }
}
