using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// What other threads ask of a loop, and which thread will find it. It owns the commands, the members with requests,
/// and whether the loop's own thread sleeps. It has no lock, and any thread may add. Only the holder of the loop's lock
/// takes.
/// </summary>
/// <remarks>
/// No request is missed: a thread adds before it reads the state, and the loop sets the state before it looks for
/// requests. Both have a full fence in between.
/// </remarks>
internal sealed class LoopInbox
{
    // The I/O thread is running, and looks for requests before it sleeps.
    private const int Awake = 0;

    // The I/O thread sleeps. A thread with a request may do the work itself.
    private const int Asleep = 1;

    // The I/O thread sleeps, and another thread does its work.
    private const int Driven = 2;

    private readonly ConcurrentQueue<Action> _commands = new();
    private LoopMember? _ready;
    private int _state;

    public int CommandCount => _commands.Count;

    public bool HasCommands => !_commands.IsEmpty;

    /// <summary>Whether a member has requests.</summary>
    public bool HasReady => Volatile.Read(ref _ready) is not null;

    public void AddCommand(Action command)
    {
        _commands.Enqueue(command);
        Interlocked.MemoryBarrier();
    }

    public bool TryTakeCommand([NotNullWhen(true)] out Action? command) => _commands.TryDequeue(out command);

    /// <summary>Adds a member with requests. Once for each member until it has been taken.</summary>
    public void AddReady(LoopMember member)
    {
        LoopMember? head;
        do
        {
            head = Volatile.Read(ref _ready);
            member.NextReady = head;
        }
        while (Interlocked.CompareExchange(ref _ready, member, head) != head);
    }

    /// <summary>Takes all members with requests. Returns the first; <see cref="LoopMember.NextReady"/> links them.</summary>
    public LoopMember? TakeReady()
    {
        // The list has the last request first. Reverse it, so that requests are processed in their order.
        LoopMember? ordered = null;
        for (var next = HasReady ? Interlocked.Exchange(ref _ready, null) : null; next is not null;)
        {
            var following = next.NextReady;
            next.NextReady = ordered;
            ordered = next;
            next = following;
        }

        return ordered;
    }

    /// <summary>
    /// Lets other threads do the loop's work from now on. Returns false if work was added before. The loop's own thread.
    /// </summary>
    public bool TryFallAsleep()
    {
        Interlocked.Exchange(ref _state, Asleep);
        if (HasReady || HasCommands)
        {
            MarkAwake();
            return false;
        }

        return true;
    }

    /// <summary>The loop's own thread runs again.</summary>
    public void MarkAwake() => Interlocked.Exchange(ref _state, Awake);

    /// <summary>Returns true if the loop's own thread sleeps, and the caller is the one who must wake it.</summary>
    public bool TryClaimWakeUp() => Volatile.Read(ref _state) != Awake && Interlocked.Exchange(ref _state, Awake) != Awake;

    /// <summary>Returns true if the loop's own thread sleeps, and the caller is the one who must do its work.</summary>
    public bool TryBeginDriving() =>
        Volatile.Read(ref _state) == Asleep && Interlocked.CompareExchange(ref _state, Driven, Asleep) == Asleep;

    /// <summary>Returns false if the loop's own thread has been woken meanwhile. It then looks for requests itself.</summary>
    public bool TryEndDriving() => Interlocked.CompareExchange(ref _state, Asleep, Driven) == Driven;
}
