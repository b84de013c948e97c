namespace RpcNet.Client.Internal;

/// <summary>Waits at the servers where a call has places, and tells them when the call gives a place up.</summary>
/// <remarks>The caller serializes access. No task here fails.</remarks>
/// <param name="onEnded">Called on the thread pool when a wait has ended.</param>
internal sealed class TicketCalls(ServerPicker picker, Action<SlotPlace, SlotOutcome> onEnded)
{
    private static readonly TimeSpan DropTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<SlotPlace, Task> _waits = [];
    private Task? _any;

    /// <summary>Returns a task that completes when the wait at any of the places has ended.</summary>
    public Task WaitAsync(IReadOnlyList<SlotPlace> places)
    {
        foreach (var place in places.Where(p => !_waits.ContainsKey(p)))
        {
            _waits[place] = WaitAsync(place);
            _any = null;
        }

        return _any ??= _waits.Count > 0 ? Task.WhenAny(_waits.Values) : Task.CompletedTask;
    }

    /// <summary>Drops the tickets of all other places, except the ticket that the call is sent with.</summary>
    public void Keep(IReadOnlyList<SlotPlace> places, long used = SlotTickets.None)
    {
        foreach (var place in _waits.Keys.Except(places).ToList())
        {
            _waits.Remove(place);
            _any = null;
            if (place.Ticket != used)
            {
                // The call doesn't wait for this. If it's lost, the ticket expires.
                _ = SendAsync(SlotTickets.Drop, place, DropTimeout);
            }
        }
    }

    private async Task WaitAsync(SlotPlace place) =>
        onEnded(place, await SendAsync(SlotTickets.Wait, place, timeout: null).ConfigureAwait(ConfigureAwaitOptions.ForceYielding));

    private async Task<SlotOutcome> SendAsync(RpcUnaryMethod<long, int> method, SlotPlace place, TimeSpan? timeout)
    {
        try
        {
            using var lease = picker.Lease(place.Server);
            var subchannel = lease.Subchannel;
            var deadline = CallDeadline.After(timeout, subchannel.Time);
            var owner = new SubchannelInvoker(subchannel) { Yields = method == SlotTickets.Wait };
            var setup = new CallSetup(owner, deadline, Metadata: null, Received: null);
            return (SlotOutcome)await subchannel.InvokeUnaryAsync(method, place.Ticket, setup, timeout, default).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or ObjectDisposedException)
        {
            return SlotOutcome.Gone;
        }
    }
}
