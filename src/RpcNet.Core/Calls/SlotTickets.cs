namespace RpcNet;

/// <summary>How the wait for a slot has ended. The numbers are on the wire.</summary>
internal enum SlotOutcome { Gone, Granted, QueueFull }

/// <summary>How a call waits for a slot at several servers: docs/decisions/0044-calls-wait-with-tickets.md.</summary>
internal static class SlotTickets
{
    public const long None = 0;

    /// <summary>Sent instead of a ticket by a call that already counts as waiting at another server.</summary>
    public const long WaitsElsewhere = 1;

    /// <summary>The most servers at which one call waits.</summary>
    public const int MaxPlaces = 16;

    /// <summary>Enters the queue with a ticket, and returns a <see cref="SlotOutcome"/>.</summary>
    public static RpcUnaryMethod<long, int> Wait { get; } = Create("Wait");

    /// <summary>Gives up a ticket's place or slot.</summary>
    public static RpcUnaryMethod<long, int> Drop { get; } = Create("Drop");

    public static bool Owns(RpcMethod method) => method == Wait || method == Drop;

    private static RpcUnaryMethod<long, int> Create(string name) =>
        new("rpcnet.Slots", name, RpcMarshaller.Value<long>(), RpcMarshaller.Value<int>());
}
