using System.Collections.Concurrent;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>
/// Remembers who has made the calls that wait at their clients, because their tokens can expire meanwhile. A pass is a
/// secret number that lets one call of one method run as that caller.
/// </summary>
/// <remarks>
/// All members can be called concurrently.
/// Only users from <c>AddJwtBearer</c> or an <c>IRpcAuthenticator</c> are remembered.
/// </remarks>
internal sealed class CallerPasses(TicketBook tickets)
{
    /// <summary>A user from a JWT takes up to about 10 KB. A larger MaxWaiting raises the limit.</summary>
    private const int MaxPasses = 4096;

    /// <summary>A pass ends when its caller has been missing at two checks. That outlasts the default PauseTimeout.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<long, Pass> _passes = new();

    /// <summary>Names the user in the first ticket of a call that has a token. The caller holds the queue's gate.</summary>
    public SlotTicket AddTo(SlotTicket issued, IncomingCall call, SlotQueue queue, SlotClaim claim)
    {
        if (call is not { SlotTerms.Caller.User: 0, Admission.TokenCaller: { } caller })
        {
            return issued;
        }

        if (_passes.Count >= Math.Max(MaxPasses, queue.MaxWaiting))
        {
            return issued with { User = caller.User };
        }

        var ticket = new IssuedTicket(queue) { OnTaken = taken => _passes.TryRemove(taken.Id, out _) };
        var lifetime = call.Deadline.Remaining is { } left && left < MaxLifetime ? left : MaxLifetime;
        _passes[ticket.Id] = new Pass(call.Method, caller with { IsFromPass = true }, claim, tickets.Now + lifetime);
        tickets.Issue(ticket, CheckInterval, Check);
        return issued with { User = caller.User, Pass = ticket.Id };
    }

    /// <summary>Returns the caller that a request's pass stands for; null for none.</summary>
    public TokenCaller? Find(IncomingCall call) => call.SlotTerms.Caller is { UsesPass: true } ? FindPass(call)?.Caller : null;

    /// <summary>Takes the pass of a call that is about to run. <see cref="Leave"/> must follow.</summary>
    /// <exception cref="RpcFaultException">Unauthenticated: the call relies on a pass that another call has used.</exception>
    public void Use(IncomingCall call)
    {
        var isTaken = FindPass(call) is { } pass && Interlocked.CompareExchange(ref pass.UsedBy, call, null) is null;
        if (!isTaken && call.Admission.TokenCaller is { IsFromPass: true })
        {
            throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The call's credentials have expired while it waited.");
        }
    }

    /// <summary>Ends the call's pass, unless a filter has rejected the call and its client tries again.</summary>
    public void Leave(IncomingCall call, RpcFaultException? fault)
    {
        if (FindPass(call) is not { } pass || pass.UsedBy != call)
        {
            return;
        }

        if (SlotGate.AwaitsRenewal(call, fault))
        {
            pass.UsedBy = null;
        }
        else
        {
            tickets.Drop(call.SlotTerms.Caller!.Pass);
        }
    }

    private Pass? FindPass(IncomingCall call) =>
        _passes.GetValueOrDefault(call.SlotTerms.Caller!.Pass) is { } pass && pass.Method == call.Method ? pass : null;

    private void Check(IssuedTicket ticket)
    {
        if (_passes.TryGetValue(ticket.Id, out var pass) && tickets.Now < pass.End)
        {
            var wasMissing = pass.IsMissing;
            pass.IsMissing = !ticket.Queue.MayAwait(pass.Claim);
            if (!wasMissing || !pass.IsMissing)
            {
                tickets.Issue(ticket, CheckInterval, Check);
                return;
            }
        }

        tickets.Drop(ticket);
    }

    private sealed record Pass(ServerMethod Method, TokenCaller Caller, SlotClaim Claim, TimeSpan End)
    {
        public IncomingCall? UsedBy;

        public bool IsMissing { get; set; }
    }
}
