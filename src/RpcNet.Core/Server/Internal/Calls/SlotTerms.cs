using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>What a request says about waiting for a slot. The default is a call that can wait only at the server.</summary>
/// <param name="Ticket">The ticket or the offer with which the call comes.</param>
/// <param name="Age">How long the call had waited or run elsewhere before it came here.</param>
/// <param name="Caller">Null unless the method is limited, and the client can use a pass.</param>
/// <param name="Mode">Null unless the client keeps its waiting calls in a line, and takes offers for them.</param>
/// <param name="WaitsAnywhere">Whether the call could take a slot of another server.</param>
internal readonly record struct SlotTerms(long Ticket, TimeSpan Age, CallerTerms? Caller, SlotMode? Mode, bool WaitsAnywhere)
{
    /// <summary>Whether the call must not run, and only wants a ticket.</summary>
    public bool OnlyAsks => Mode is not (null or SlotMode.Run);

    public static SlotTerms Read(in FrameExtension extension, FrameFlags flags)
    {
        if (extension.Slot is not [var mode, var age, ..])
        {
            return new SlotTerms(extension.Ticket, TimeSpan.Zero, Caller: null, Mode: null, WaitsAnywhere: false);
        }

        return new SlotTerms(
            extension.Ticket,
            SlotMessage.ToTime(age),
            CallerTerms.Read(extension.Slot.AsSpan(2)),
            (SlotMode)Math.Clamp(mode, int.MinValue, int.MaxValue),
            flags.HasFlag(FrameFlags.TakesTicket));
    }
}
