using RpcNet.Threading;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// What an <see cref="EndpointLoop"/> serves, which is a connection. The loop calls the methods on its thread, and keeps the properties
/// for its own use.
/// </summary>
internal abstract class LoopMember(EndpointLoop loop) : TimerEntry
{
    public EndpointLoop Loop { get; } = loop;

    /// <summary>The next member in the loop's list of those with requests.</summary>
    public LoopMember? NextReady { get; set; }

    /// <summary>Whether <see cref="Write"/> is due in this turn of the loop.</summary>
    public bool WriteScheduled { get; set; }

    /// <summary>Does work for this member. If memory runs out, only the member ends, and the loop goes on.</summary>
    // Not a delegate, whose first use would itself allocate.
    public unsafe void RunOrAbort<T>(delegate*<T, void> work, T argument)
    {
        try
        {
            work(argument);
        }
        catch (OutOfMemoryException e)
        {
            Abort(e);
        }
    }

    /// <summary>Does what other threads asked for by <see cref="EndpointLoop.PostReady"/>.</summary>
    public abstract void ProcessRequests();

    /// <summary>The deadline of <see cref="EndpointLoop.SetTimer"/> has passed.</summary>
    public abstract void OnTimer();

    /// <summary>Sends packets, after <see cref="EndpointLoop.ScheduleWrite"/>.</summary>
    public abstract void Write();

    /// <summary>Ends the member, because memory ran out in the middle of its work. Doesn't throw.</summary>
    public abstract void Abort(OutOfMemoryException cause);
}
