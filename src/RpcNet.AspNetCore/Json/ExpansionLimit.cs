using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>What the JSON of a request may become. "{}" can stand for an object with many members.</summary>
/// <param name="MaxMessageBytes">The limit for the JSON itself.</param>
/// <param name="Setting">Its configuration key.</param>
internal readonly record struct ExpansionLimit(int MaxMessageBytes, string Setting)
{
    /// <summary>Leaves room for a request that's all doubles: "0," becomes nine bytes.</summary>
    private const int PayloadFactor = 5;

    private const int ObjectFactor = 16;

    /// <summary>The first use of a type also creates its converters.</summary>
    private const int MinObjectBytes = 16 << 20;

    public long MaxPayloadBytes => Math.Min(PayloadFactor * (long)MaxMessageBytes, 1 << 30);

    public long MaxObjectBytes => Math.Max(ObjectFactor * (long)MaxMessageBytes, MinObjectBytes);

    public RpcFaultException CreateFault(ExpansionException cause)
    {
        var limit = cause.IsOfObjects
            ? $"{MaxObjectBytes} bytes of objects"
            : $"{MaxPayloadBytes} bytes with the members that it leaves out";
        var message = $"The request expands to more than the limit of {limit}. The limit grows with {Setting}.";
        return new(RpcStatusCode.ResourceExhausted, message)
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Local,
        };
    }
}
