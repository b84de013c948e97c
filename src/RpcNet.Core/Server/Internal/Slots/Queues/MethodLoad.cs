using RpcNet.Statistics;

namespace RpcNet.Server.Internal;

/// <summary>What operators see of a method's capacity.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class MethodLoad
{
    private int _inFlight;
    private int _waiting;
    private long _refused;
    private long _answers;
    private CallWindow? _ended;

    /// <summary>Raised for each call that finds no room, and when overload begins. Handlers must be quick.</summary>
    public event Action? Full;

    /// <summary>The calls that were refused with ResourceExhausted since the server started.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>The calls that were answered in time. Only overload control counts them.</summary>
    public long Answers => Volatile.Read(ref _answers);

    /// <summary>The calls that the server has taken and not answered yet.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>The calls that wait for a slot, at the server or at their caller.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The number of slots that the application has stated; null for none.</summary>
    public int? Slots => Limit.Current.Queue is { } queue ? queue.Slots + (OwnSlots ?? 0) : OwnSlots;

    /// <summary>The slots of queues that the service has itself, such as those of chat models; null for none.</summary>
    public int? OwnSlots { get; set; }

    /// <summary>Null until a call has ended at a server that operators can watch.</summary>
    public CallWindow? Ended => Volatile.Read(ref _ended);

    public MethodSlots Limit { get; } = new();

    /// <summary>Whether overload control refuses some of the method's calls.</summary>
    public bool IsOverloaded
    {
        get;
        set
        {
            field = value;
            if (value)
            {
                Full?.Invoke();
            }
        }
    }

    public CallWindow GetEnded(TimeProvider time)
    {
        if (_ended is null)
        {
            Interlocked.CompareExchange(ref _ended, new CallWindow(time), comparand: null);
        }

        return _ended;
    }

    public void CountRefusal(RpcStatusCode status)
    {
        if (status == RpcStatusCode.ResourceExhausted)
        {
            Interlocked.Increment(ref _refused);
            Full?.Invoke();
        }
    }

    public void CountAnswer() => Interlocked.Increment(ref _answers);

    public int AddInFlight(int calls) => Interlocked.Add(ref _inFlight, calls);

    public void AddWaiting(int calls) => Interlocked.Add(ref _waiting, calls);
}
