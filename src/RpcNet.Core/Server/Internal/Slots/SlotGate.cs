using Microsoft.Extensions.Logging;
using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>
/// Takes a server's calls through their <see cref="SlotQueue"/>. A call without a slot gets a ticket and waits at its
/// client. It waits here only if its client can't do that, or if its slot is about to be free.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class SlotGate
{
    private readonly CancellationTokenSource _othersDrain = new();
    private readonly CancellationTokenSource _ownHostDrains = new();
    private readonly ServerGate _server;
    private readonly CallerKeys _callers;
    private readonly TimeProvider _time;
    private readonly TicketBook _tickets;
    private readonly SlotWarnings _warnings;
    private readonly long _serverId = IssuedTicket.CreateId();

    public SlotGate(ServerGate server, CallerKeys callers, TimeProvider time, ILogger logger)
    {
        _server = server;
        _callers = callers;
        _time = time;
        _tickets = new TicketBook(time);
        Passes = new CallerPasses(_tickets);
        _warnings = new SlotWarnings(_serverId, time, logger);
    }

    public SlotSettings Settings { get; private set; } = SlotSettings.None;

    public CallerPasses Passes { get; }

    private TimeSpan Now => _tickets.Now;

    /// <summary>Whether a filter has rejected credentials from before a wait, so that the client comes again with new ones.</summary>
    public static bool AwaitsRenewal(IncomingCall call, RpcFaultException? fault) =>
        call is { SlotTerms.Caller.MayRenew: true, Progress: CallProgress.Filtering }
        && fault is { Origin: FaultOrigin.Application, Status: RpcStatusCode.Unauthenticated or RpcStatusCode.PermissionDenied };

    /// <summary>Returns the queue in which the call gets its slot; null without a stated limit.</summary>
    public static SlotQueue? FindQueue(IncomingCall call)
    {
        var cohort = call.Method.Load.Limit.Current;
        call.Admission.Cohort = cohort;
        return call.Method.FindOwnSlots?.Invoke(call.Context!) ?? cohort.Queue;
    }

    /// <summary>Whether a call that arrives now would get a slot.</summary>
    public bool HasFreeSlot(SlotQueue queue)
    {
        lock (queue.Gate)
        {
            return queue.HasFreeSlot(Now);
        }
    }

    /// <summary>Answers a call that only asks for a ticket, but must come as an ordinary request.</summary>
    public static RpcFaultException AskForRequest() =>
        SlotTickets.CreateFault("The server needs the call itself.", new SlotTicket(SlotTickets.NeedsArguments));

    public ServerMethod[] CreateMethods() => new SlotService(_tickets, FindDrain).CreateMethods();

    /// <summary>Notes which methods have limits. Returns whether there's one that earlier connections don't know of.</summary>
    /// <remarks>A method stays in the list, because calls that wait for its former limit may still ask for it.</remarks>
    public bool Announce(IEnumerable<ServerMethod> methods)
    {
        var known = Settings.Methods;
        var added = methods.Where(static m => m.Load.Slots is not null).Select(static m => SlotSettings.HashOf(m.Descriptor.FullName))
            .Except(known).Take(SlotSettings.MaxMethods - known.Count).ToList();
        if (added.Count > 0)
        {
            Settings = new SlotSettings(_serverId, known.Union(added));
        }

        return added.Count > 0;
    }

    /// <summary>Sends away the waiters whose new calls the server would refuse.</summary>
    public void OnDrainStarted()
    {
        _ = _othersDrain.CancelAsync();
        if (_server.DrainsOwnHost)
        {
            _ = _ownHostDrains.CancelAsync();
        }
    }

    /// <summary>Answers an authorized call that only asks for a ticket.</summary>
    public RpcFaultException AnswerAsk(SlotQueue queue, IncomingCall call)
    {
        var caller = _callers.Of(call.Context!);
        lock (queue.Gate)
        {
            if (queue.TryGrant(caller, Now) is { } grant)
            {
                var offer = _tickets.Issue(new IssuedTicket(queue) { Grant = grant }, TicketBook.OfferLifetime(queue));
                return Issue(new IssuedTicket(queue) { Claim = CreateTicketClaim(call, caller) }, call, offer);
            }
        }

        return IssueOrRefuse(queue, call, caller, isCounted: call.SlotTerms.Ticket == SlotTickets.None);
    }

    /// <summary>
    /// Returns null when the call has a slot, and otherwise its ticket or why it doesn't run. <see cref="Leave"/> must
    /// follow in any case.
    /// </summary>
    public async ValueTask<RpcFaultException?> EnterAsync(SlotQueue queue, IncomingCall call, bool hasMoved = false)
    {
        var caller = _callers.Of(call.Context!);
        var offer = _tickets.Find(call.SlotTerms.Ticket);
        call.Admission.Grant = FindGrant(queue, offer, caller);
        if (call.Admission.Grant is null)
        {
            // A request that comes too late for its offer stays here. It could be too late each time.
            var hadOffer = call.SlotTerms.Ticket < 0;
            if (!hadOffer && !hasMoved && CanWaitAtClient(call))
            {
                return IssueOrRefuse(queue, call, caller, isCounted: call.SlotTerms.Ticket == SlotTickets.None);
            }

            var isCounted = offer?.Grant is null && !hasMoved;
            call.Admission.Grant = await WaitForGrantAsync(queue, call, caller, isCounted).ConfigureAwait(false);
        }

        if (call.Admission.Grant is null)
        {
            // The method's limit may have changed during the wait.
            var current = FindQueue(call);
            if (current == queue)
            {
                return SendAway(queue, call, caller);
            }

            return current is null ? null : await EnterAsync(current, call, hasMoved: true).ConfigureAwait(false);
        }

        if (await StartAsync(queue, call, caller).ConfigureAwait(false))
        {
            _warnings.OnStarted(queue, call);
            return null;
        }

        return SendAway(queue, call, caller);
    }

    /// <summary>Frees the slot of a call that has a grant.</summary>
    public void Leave(IncomingCall call, RpcFaultException? fault)
    {
        var grant = call.Admission.Grant!;
        var result = fault is null ? RunResult.Answered : RunResult.Failed;

        // In a chain of services, the deadline can pass at the next server first.
        if (call.HasCallerLeft || call.Deadline.HasPassed || fault?.Status == RpcStatusCode.DeadlineExceeded)
        {
            result = RunResult.GivenUp;
        }

        TimeSpan? cancelledAt = call.CancelledAt == long.MaxValue ? null : _time.GetElapsedTime(0, call.CancelledAt);
        lock (grant.Queue.Gate)
        {
            var hasUsedOffer = call.SlotTerms.Ticket < 0 && _tickets.Find(call.SlotTerms.Ticket) is null;
            if (hasUsedOffer && AwaitsRenewal(call, fault))
            {
                // Without its slot, the call would wait again, and its new credentials would expire too.
                grant.Queue.UndoStart(grant, Now);
                _tickets.Issue(new IssuedTicket(grant.Queue) { Id = call.SlotTerms.Ticket, Grant = grant }, TicketBook.LongestOffer);
                return;
            }

            grant.Queue.Release(grant, Now, new RunEnd(call.Method.Load, SpanOf(call), result, cancelledAt));
        }
    }

    /// <summary>Whether the call can be answered with a ticket. An input can be sent only once.</summary>
    private static bool CanWaitAtClient(IncomingCall call) =>
        call.SlotTerms.Mode is not null && !call.HasSentInput && !call.Admission.HasPassedQueue;

    private static string Describe(SlotQueue queue) => $"{queue.Name} is busy (slots: {queue.Slots}, queue: {queue.MaxWaiting}).";

    /// <summary>Returns the grant of the call's offer, or else that of a free slot.</summary>
    private SlotGrant? FindGrant(SlotQueue queue, IssuedTicket? offer, object caller)
    {
        SlotGrant? grant;
        lock (queue.Gate)
        {
            if (offer is { Grant: { } offered } && offer.Queue == queue)
            {
                queue.Lookahead.AddRoundTrip(Now - offered.GrantedAt);
                if (!offered.IsReleased && _tickets.TryTake(offer))
                {
                    return offered;
                }
            }

            grant = queue.TryGrant(caller, Now);
        }

        _tickets.Drop(offer?.Id ?? SlotTickets.None);
        return grant;
    }

    private async ValueTask<SlotGrant?> WaitForGrantAsync(SlotQueue queue, IncomingCall call, object caller, bool isCounted)
    {
        var claim = CreateClaim(call, caller);
        SingleWait wait;
        _warnings.OnWaiting(queue, call);
        _server.AddWaiting(1);
        lock (queue.Gate)
        {
            wait = new SingleWait(queue, claim, isCounted, Now);
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, FindDrain(call));
        await wait.Ended.WaitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _server.AddWaiting(-1);
        lock (queue.Gate)
        {
            queue.Leave(claim);
        }

        return wait.Grant;
    }

    /// <summary>Returns false if a call that has come ahead of its slot stops waiting for it.</summary>
    private async ValueTask<bool> StartAsync(SlotQueue queue, IncomingCall call, object caller)
    {
        TaskCompletionSource started;
        TimeSpan window;
        lock (queue.Gate)
        {
            if (queue.TryStart(call.Admission.Grant!, caller, Now))
            {
                return true;
            }

            started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            queue.StartLater(call.Admission.Grant!, started.SetResult);
            window = queue.Lookahead.Window;
        }

        // A call that has no other server sends its input meanwhile, so that the slot doesn't wait for it.
        if (call.SlotTerms is { Mode: not null, WaitsAnywhere: false, Caller: not { MayRenew: true } })
        {
            await call.AcceptAsync().ConfigureAwait(false);
        }

        // If the calls ahead turn out to be long, the call goes back to its client. A drain lets it run.
        var limit = CanWaitAtClient(call) ? window : Timeout.InfiniteTimeSpan;
        _warnings.OnWaiting(queue, call);
        _server.AddWaiting(1);
        call.Method.Load.AddWaiting(1);
        await started.Task.WaitAsync(limit, _time, call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        call.Method.Load.AddWaiting(-1);
        _server.AddWaiting(-1);
        return started.Task.IsCompleted;
    }

    /// <summary>Returns the answer for a call that has waited here in vain.</summary>
    private RpcFaultException SendAway(SlotQueue queue, IncomingCall call, object caller)
    {
        if (call.Deadline.HasPassed)
        {
            return Faults.DeadlineExceeded(call.Method.Descriptor, mayHaveExecuted: false);
        }

        call.CancellationToken.ThrowIfCancellationRequested();
        if (CanWaitAtClient(call))
        {
            return IssueOrRefuse(queue, call, caller, isCounted: false);
        }

        return FindDrain(call).IsCancellationRequested ? ServerGate.CreateClosedFault(_server.DrainReason!) : Refuse(queue);
    }

    private RpcFaultException IssueOrRefuse(SlotQueue queue, IncomingCall call, object caller, bool isCounted)
    {
        _warnings.OnWaiting(queue, call);
        var claim = CreateTicketClaim(call, caller);
        lock (queue.Gate)
        {
            isCounted &= queue.Limits(claim);
            var hasRoom = isCounted ? queue.TryEnter(claim, isCounted) : queue.CanEnter(claim, isCounted);
            if (hasRoom)
            {
                return Issue(new IssuedTicket(queue) { Claim = claim, IsCounted = isCounted }, call, SlotTickets.None);
            }
        }

        return Refuse(queue);
    }

    private RpcFaultException Issue(IssuedTicket ticket, IncomingCall call, long offer)
    {
        var id = _tickets.Issue(ticket, TicketBook.TicketLifetime);
        var caller = CallerKeys.HashOf(ticket.Claim!.CallerKey);
        var issued = Passes.AddTo(new SlotTicket(id, _serverId, ticket.Queue.Id, caller, offer), call, ticket.Queue, ticket.Claim);
        return SlotTickets.CreateFault($"{Describe(ticket.Queue)} The call can wait for a slot.", issued);
    }

    private RpcFaultException Refuse(SlotQueue queue)
    {
        _warnings.OnRefused(queue);
        var message = $"{Describe(queue)} The queue is full. Try again later, or start more workers.";
        return new RpcFaultException(RpcStatusCode.ResourceExhausted, message) { MayHaveExecuted = false };
    }

    private SlotClaim CreateClaim(IncomingCall call, object caller)
    {
        var span = SpanOf(call);
        return new SlotClaim(caller, call.Method.Load) { Since = span.Start, Freshest = span, Stated = call.Admission.Cohort!.Queue };
    }

    /// <summary>An outside caller waits at a gateway.</summary>
    private SlotClaim CreateTicketClaim(IncomingCall call, object caller)
    {
        var claim = CreateClaim(call, caller);
        claim.WaitsAtOwnClient = !call.IsForwarded;
        return claim;
    }

    private CallSpan SpanOf(IncomingCall call)
    {
        var start = _time.GetElapsedTime(0, call.ArrivedAt) - call.SlotTerms.Age;
        TimeSpan? end = call.Deadline.Exists ? _time.GetElapsedTime(0, call.Deadline.On(_time)) : null;
        return new CallSpan(start, CallSpan.Limit(end - start));
    }

    private CancellationToken FindDrain(IncomingCall call) => call.IsOfOwnHost ? _ownHostDrains.Token : _othersDrain.Token;
}
