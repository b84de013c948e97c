namespace RpcNet.Server.Internal;

/// <summary>
/// Counts the calls that skip a method's queue, such as cache hits. A limit refuses them like any others, but without
/// the limit they would all be answered.
/// </summary>
internal sealed class CheapCalls(TimeSpan patience)
{
    /// <summary>In patiences. It's far below the latency of any call that waits in the method's queue.</summary>
    private const double CheapLatency = 0.1;

    /// <summary>With this many answers, a share of a fifth is known to within about 4 percentage points.</summary>
    private const int MinAnswers = 100;

    private long _calls;
    private long _answers;
    private long _cheapAnswers;

    /// <summary>Whether the cheap calls alone are more than the limit answers.</summary>
    public bool OutnumberAnswers => _answers >= MinAnswers && (double)_cheapAnswers / _answers * _calls > _answers;

    public static bool IsCheap(TimeSpan latency, TimeSpan patience) => latency < patience * CheapLatency;

    /// <summary>Called at each cut, so that a count covers whole cycles of the limit.</summary>
    public void RestartIfEnough()
    {
        if (_answers >= MinAnswers)
        {
            _calls = 0;
            _answers = 0;
            _cheapAnswers = 0;
        }
    }

    public void Add(OverloadEntry call, TimeSpan now)
    {
        _calls++;
        if (call.IsAnswered)
        {
            _answers++;
            if (call.StartedAt is not null && IsCheap(call.GetLatency(now), patience))
            {
                _cheapAnswers++;
            }
        }
    }
}
