using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace RpcNet.Server.Internal;

/// <summary>A claim or a grant that a client can name. Its users hold the gate of its queue.</summary>
internal sealed class IssuedTicket(SlotQueue queue)
{
    public long Id { get; init; } = CreateId();

    public SlotQueue Queue => queue;

    public SlotClaim? Claim { get; init; }

    /// <summary>Whether the claim counts against MaxWaiting.</summary>
    public bool IsCounted { get; init; }

    /// <summary>A ticket with a grant is an offer.</summary>
    public SlotGrant? Grant { get; init; }

    public ITimer? Expiry { get; set; }

    /// <summary>Called when the ticket has been used or dropped.</summary>
    public Action<IssuedTicket>? OnTaken { get; init; }

    /// <summary>An id can't be guessed. It's negative, so that it's none of the reserved values.</summary>
    public static long CreateId() => BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) | long.MinValue;
}

/// <summary>The tickets and offers that a server has handed out.</summary>
/// <remarks>Members that take a ticket need the gate of its queue.</remarks>
internal sealed class TicketBook(TimeProvider time)
{
    /// <summary>How long a client has to begin waiting with a ticket.</summary>
    public static readonly TimeSpan TicketLifetime = TimeSpan.FromSeconds(5);

    /// <summary>A client that renews its credentials relies on this time.</summary>
    public static readonly TimeSpan LongestOffer = TimeSpan.FromSeconds(1);

    /// <summary>Covers a garbage collection or a lost packet. A call that comes later waits at the server.</summary>
    private static readonly TimeSpan OfferGrace = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<long, IssuedTicket> _tickets = new();

    public TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>How long a slot stays idle for a call that was told to come.</summary>
    public static TimeSpan OfferLifetime(SlotQueue queue) =>
        TimeSpan.FromTicks(Math.Min((OfferGrace + (2 * queue.Lookahead.RoundTrip)).Ticks, LongestOffer.Ticks));

    public IssuedTicket? Find(long id) => _tickets.GetValueOrDefault(id);

    /// <summary>Adds a ticket, or gives it a new lifetime.</summary>
    /// <param name="onExpired">Called with the gate. With null, the ticket is dropped.</param>
    public long Issue(IssuedTicket ticket, TimeSpan lifetime, Action<IssuedTicket>? onExpired = null)
    {
        _tickets[ticket.Id] = ticket;
        ticket.Expiry?.Dispose();

        // The timer must not keep the call alive that happens to be running.
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            ticket.Expiry = time.CreateTimer(_ => Expire(ticket, onExpired ?? Drop), null, lifetime, Timeout.InfiniteTimeSpan);
        }

        return ticket.Id;
    }

    /// <summary>Passes the ticket's claim or grant to the caller. Returns false if the ticket is no longer valid.</summary>
    public bool TryTake(IssuedTicket ticket)
    {
        if (!_tickets.TryRemove(ticket.Id, out _))
        {
            return false;
        }

        ticket.Expiry?.Dispose();
        ticket.OnTaken?.Invoke(ticket);
        return true;
    }

    public void Drop(IssuedTicket ticket)
    {
        if (!TryTake(ticket))
        {
            return;
        }

        if (ticket.Claim is { } claim)
        {
            ticket.Queue.Leave(claim);
            claim.Owner?.OnRemoved();
        }

        if (ticket.Grant is { } grant)
        {
            ticket.Queue.Release(grant, Now);
        }
    }

    /// <summary>The caller holds no gate.</summary>
    public void Drop(long id)
    {
        if (Find(id) is { } ticket)
        {
            Expire(ticket, Drop);
        }
    }

    private void Expire(IssuedTicket ticket, Action<IssuedTicket> action)
    {
        lock (ticket.Queue.Gate)
        {
            if (_tickets.ContainsKey(ticket.Id))
            {
                action(ticket);
            }
        }
    }
}
