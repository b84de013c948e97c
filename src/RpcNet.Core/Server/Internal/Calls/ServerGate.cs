using System.Runtime.InteropServices;

namespace RpcNet.Server.Internal;

/// <summary>Decides whether a server takes another call: it counts the calls of all doors, and knows whether the server drains.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class ServerGate(int maxConcurrentCalls)
{
    /// <summary>RpcNet's own calls have their own room, so they neither take nor lose the application's.</summary>
    private const int MinBuiltInCalls = 65_536;

    private CallCounters _calls;
    private int _waiting;
    private volatile int _maxConcurrentCalls = maxConcurrentCalls;
    private volatile string? _drainReason;
    private volatile bool _drainsOwnHost;

    public int MaxConcurrentCalls
    {
        get => _maxConcurrentCalls;
        set => _maxConcurrentCalls = value;
    }

    /// <summary>Without the calls to RpcNet's own services.</summary>
    public int CallsInFlight => Volatile.Read(ref _calls.InFlight);

    /// <summary>Null until the server drains.</summary>
    public string? DrainReason => _drainReason;

    /// <summary>Whether the drain also refuses the calls of the server's own host.</summary>
    public bool DrainsOwnHost => _drainsOwnHost;

    public static RpcFaultException CreateClosedFault(string reason) =>
        new(RpcStatusCode.Unavailable, $"The server accepts no new calls: {reason}") { MayHaveExecuted = false };

    public void StartDrain(string reason, bool includesOwnHost)
    {
        if (includesOwnHost)
        {
            _drainsOwnHost = true;
        }

        _drainReason = reason;
    }

    /// <summary>Counts a call, or returns why there's no room for it.</summary>
    public RpcFaultException? TryEnter(ServerMethod method)
    {
        var limit = method.IsBuiltIn ? Math.Max(MinBuiltInCalls, _maxConcurrentCalls) : _maxConcurrentCalls;
        var calls = Interlocked.Increment(ref CounterOf(method));
        if (calls <= limit || calls - Volatile.Read(ref _waiting) <= limit)
        {
            method.Load.AddInFlight(1);
            return null;
        }

        Interlocked.Decrement(ref CounterOf(method));
        return new RpcFaultException(
            RpcStatusCode.ResourceExhausted, $"The server has {limit} calls in flight, which is its limit. See MaxConcurrentCalls.");
    }

    /// <summary>Calls that wait for a slot have their own limit, so they leave this one to the other methods.</summary>
    public void AddWaiting(int calls) => Interlocked.Add(ref _waiting, calls);

    public void Leave(ServerMethod method)
    {
        method.Load.AddInFlight(-1);
        Interlocked.Decrement(ref CounterOf(method));
    }

    private ref int CounterOf(ServerMethod method) => ref method.IsBuiltIn ? ref _calls.BuiltIn : ref _calls.InFlight;

    /// <summary>
    /// Every call changes these counters, on any processor. They have cache lines of their own, so that this doesn't slow down reading the
    /// server's other fields.
    /// </summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct CallCounters
    {
        // Processors fetch lines of 64 bytes in pairs, and some have lines of 128 bytes.
        private const int CacheLines = 128;

        [FieldOffset(CacheLines)]
        public int InFlight;

        [FieldOffset(CacheLines + sizeof(int))]
        public int BuiltIn;
    }
}
