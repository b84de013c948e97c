using System.Collections.Concurrent;
using System.Security.Cryptography;
using RpcNet.Framing;

namespace RpcNet.Server.Internal;

/// <summary>Makes a server's calls wait for their slots: here, or with a ticket at their caller.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class SlotGate(Admission admission, CallerKeys callers, TimeProvider time)
{
    /// <summary>How long a client can ask other servers before it waits. The ticket holds nothing meanwhile.</summary>
    private static readonly TimeSpan TicketLifetime = TimeSpan.FromSeconds(5);

    /// <summary>How long a slot stays idle for a call that was told to come.</summary>
    private static readonly TimeSpan GrantLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<long, Ticket> _tickets = new();
    private readonly TaskCompletionSource _othersDrain = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ownHostDrains = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ServerMethod[] CreateMethods() =>
    [
        new UnaryServerMethod<long, int>(SlotTickets.Wait, (id, context, _) => WaitWithTicketAsync(id, context.Call)),
        new UnaryServerMethod<long, int>(SlotTickets.Drop, (id, _, _) => new(Drop(id))),
    ];

    /// <summary>Sends away the waiters whose new calls the server would refuse.</summary>
    public void OnDrainStarted()
    {
        _othersDrain.TrySetResult();
        if (admission.DrainsOwnHost)
        {
            _ownHostDrains.TrySetResult();
        }
    }

    /// <summary>Returns the call's slot, which the caller disposes.</summary>
    /// <exception cref="RpcFaultException">The call gets a ticket instead, the queue is full, or the server drains.</exception>
    public async ValueTask<SlotClaim> EnterAsync(SlotQueue queue, IncomingCall call)
    {
        var claim = Take(call.SlotTicket);
        if (claim is not { HasSlot: true } || claim.Queue != queue)
        {
            claim?.Dispose();
            var isSpare = call.TakesTicket && call.SlotTicket == SlotTickets.WaitsElsewhere;
            claim = new SlotClaim(queue, callers.Of(call.Context!), call.Method.Load) { IsSpare = isSpare };
            queue.Enter(claim, waits: !call.TakesTicket);
        }

        if (call.TakesTicket && !claim.Outcome.Task.IsCompleted)
        {
            throw queue.CreateFault("The call can wait for a slot.", Issue(claim));
        }

        return await WaitAsync(claim, call).ConfigureAwait(false) switch
        {
            SlotOutcome.Granted => claim,
            SlotOutcome.QueueFull => throw queue.CreateFault("The queue is full. Try again later, or start more workers."),
            _ when call.Deadline.HasPassed => throw Faults.DeadlineExceeded(call.Method.Descriptor, mayHaveExecuted: false),
            _ when call.CancellationToken.IsCancellationRequested => throw new OperationCanceledException(call.CancellationToken),
            _ => throw Admission.CreateClosedFault(admission.DrainReason!),
        };
    }

    private async ValueTask<SlotOutcome> WaitAsync(SlotClaim claim, IncomingCall call)
    {
        var outcome = claim.Outcome.Task;
        Task ended = Task.WhenAny(outcome, call.IsOfOwnHost ? _ownHostDrains.Task : _othersDrain.Task);
        await ended.WaitAsync(call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (outcome.IsCompleted && !call.CancellationToken.IsCancellationRequested && !call.Deadline.HasPassed)
        {
            return await outcome.ConfigureAwait(false);
        }

        claim.Dispose();
        return SlotOutcome.Gone;
    }

    private async ValueTask<int> WaitWithTicketAsync(long id, IncomingCall call)
    {
        var ticket = _tickets.GetValueOrDefault(id);
        var isFirstWait = ticket is { IsAwaited: false } && _tickets.TryUpdate(id, ticket with { IsAwaited = true }, ticket);
        if (!isFirstWait)
        {
            return (int)SlotOutcome.Gone;
        }

        ticket!.Expiry.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        ticket.Claim.Queue.Enter(ticket.Claim, waits: true);

        // A silent caller can't come for its slot, so each of its tickets would keep one idle. It asks again when it's back.
        using var waited = new CancellationTokenSource();
        var waiting = WaitAsync(ticket.Claim, call).AsTask();
        if (call.CallerStatus is { } caller
            && await Task.WhenAny(waiting, caller.WhenSilentAsync(waited.Token)).ConfigureAwait(false) != waiting)
        {
            ticket.Claim.Dispose();
        }

        await waited.CancelAsync().ConfigureAwait(false);
        var outcome = await waiting.ConfigureAwait(false);
        ticket.Expiry.Change(GrantLifetime, Timeout.InfiniteTimeSpan);
        return (int)outcome;
    }

    private long Issue(SlotClaim claim)
    {
        // Negative, so that it's none of the reserved values.
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) | long.MinValue;
        var expiry = time.CreateTimer(_ => Drop(id), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _tickets[id] = new Ticket(claim, expiry);
        expiry.Change(TicketLifetime, Timeout.InfiniteTimeSpan);
        return id;
    }

    private int Drop(long id)
    {
        Take(id)?.Dispose();
        return (int)SlotOutcome.Gone;
    }

    private SlotClaim? Take(long id)
    {
        _tickets.TryRemove(id, out var ticket);
        ticket?.Expiry.Dispose();
        return ticket?.Claim;
    }

    private sealed record Ticket(SlotClaim Claim, ITimer Expiry, bool IsAwaited = false);
}
