using System.Diagnostics;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>Writes what travels besides the payload of a request, as far as the connection's server can read it.</summary>
internal sealed class RequestExtension(NegotiatedSettings settings, RpcChannelOptions options, StallMonitor stalls)
{
    private readonly bool _sendsTime = settings.Peer.Clock is not null && stalls.IsEnabled;
    private readonly WireClock _clock = new(stalls);

    /// <returns>The flags of the request that belong to its extension.</returns>
    /// <exception cref="RpcFaultException">The server can't take the call, or its metadata is too large.</exception>
    public FrameFlags Write(
        PooledBufferWriter buffer, in CallSetup setup, TimeSpan? timeout, IRpcSerializer serializer,
        RpcMethod method, bool isInLane, bool joinsBatch = false)
    {
        if (setup.User is { } user && !settings.Peer.AcceptsUsers && !TestUser.IsIn(user))
        {
            throw Faults.CannotForwardUser(options.EndPoint);
        }

        if (setup.IsForwarded && !settings.Peer.ReadsForwarded)
        {
            throw Faults.CannotForward(options.EndPoint);
        }

        var isLimited = settings.Peer.Slots?.Limits(method) == true;
        if (setup.Slot is { OnlyAsks: true } && !isLimited)
        {
            // This server would run the call.
            throw Faults.Unavailable($"Another server has taken the place of {options.EndPoint}.", mayHaveExecuted: false);
        }

        var caller = setup.Caller ?? CallerTerms.None;
        var extension = new FrameExtension
        {
            TimeoutMicroseconds = timeout is { } t ? Math.Max(1, (long)t.TotalMicroseconds) : null,
            Metadata = setup.Metadata,
            IsForwarded = setup.IsForwarded,
            User = setup.User,
            Ticket = setup.Slot?.Ticket ?? SlotTickets.None,
            Slot = isLimited ? caller.Write(setup.Slot?.Mode ?? SlotMode.Run, setup.Owner.Age) : null,
            HeldLimits = setup.Owner.HeldLimits,
            Stream = setup.Stream,
            Range = setup.Range,
            HashedBytes = setup.HashedBytes,
            Codec = serializer.CodecId == 1 ? null : serializer.CodecId,
            Method = isInLane ? null : method.FullName,
        };
        if (_sendsTime && (timeout is not null || !joinsBatch))
        {
            // A deadline saves reading the clock again. Without one, the time of the batch's first request will do.
            extension.Sent = timeout is { } left && setup.Deadline.Exists
                ? _clock.Read(setup.Deadline.On(stalls.Time)) - (uint)(left.Ticks / TimeSpan.TicksPerMillisecond)
                : _clock.Now;
        }

        var activity = Activity.Current;
        if (activity is { IdFormat: ActivityIdFormat.W3C })
        {
            extension.TraceParent = activity.Id;
            extension.TraceState = activity.TraceStateString;
        }

        var start = buffer.Count;
        if (!extension.IsEmpty)
        {
            extension.Write(buffer);
        }

        if (buffer.Count - start > settings.MaxMetadataBytes)
        {
            // What a call can do without never takes the room of the application's metadata.
            extension.Sent = null;
            extension.HeldLimits = null;
            if (extension.Stream is { IsStated: false })
            {
                extension.Stream = null;
            }

            if (setup.Slot is not { OnlyAsks: true } && caller.User == 0)
            {
                extension.Slot = null;
                extension.Ticket = Math.Min(extension.Ticket, SlotTickets.None);
            }

            buffer.Truncate(start);
            extension.Write(buffer);
        }

        if ((activity is not null || CallBaggage.Store is not null) && CallBaggage.Collect(activity) is { } baggage)
        {
            // Baggage gets the room that is left, so it never fails a call. An empty extension has no map header yet.
            extension.Baggage =
                BaggageText.Write(baggage, settings.MaxMetadataBytes - Math.Max(1, buffer.Count - start) - FrameExtension.BaggageOverhead);
            if (extension.Baggage is not null)
            {
                buffer.Truncate(start);
                extension.Write(buffer);
            }
        }

        settings.CheckMetadata(extension, buffer.Count - start);

        // Without the key "slot", the call waits at the server.
        return setup.WaitsAnywhere && extension.Slot is not null ? FrameFlags.TakesTicket : FrameFlags.None;
    }
}
