namespace RpcNet.Server.Internal;

/// <summary>Measures one value of a limit, by the first calls that start while all its slots are taken.</summary>
/// <param name="quick">The latency up to which an answer is quick.</param>
internal sealed class LimitRound(int limit, TimeSpan quick, TimeSpan start)
{
    /// <summary>A small limit takes few samples, because its calls start far apart.</summary>
    private const int MinSamples = 4;
    private const int MaxSamples = 16;

    /// <summary>The upper quartile decides, so that neither cheap calls nor a few stragglers do.</summary>
    private const int SamplesPerStraggler = 4;

    private readonly int _size = Math.Clamp(limit, MinSamples, MaxSamples);
    private readonly List<OverloadEntry> _samples = [];
    private TimeSpan? _firstSampleAt;

    /// <summary>When the first sample started, or else the round.</summary>
    public TimeSpan Since => _firstSampleAt ?? start;

    public void Add(OverloadEntry call)
    {
        _firstSampleAt ??= call.StartedAt;

        // Of the calls that have waited for long, only the quickest would be answered.
        if (_samples.Count < _size && call.StartedAt - call.Span.Start <= quick)
        {
            _samples.Add(call);
        }
    }

    /// <summary>A call that was given up early doesn't show how long it would have taken. Another takes its place.</summary>
    public void OnGivenUp(OverloadEntry call, TimeSpan now)
    {
        if (call.GetLatency(now) <= quick)
        {
            _samples.Remove(call);
        }
    }

    /// <summary>Returns the latency as soon as it's known whether the calls are quick. Slow calls may still be running.</summary>
    public TimeSpan? FindLatency(TimeSpan now)
    {
        var slow = 0;
        var answered = 0;
        var longestAnswer = TimeSpan.Zero;
        foreach (var call in _samples)
        {
            var latency = call.GetLatency(now);
            if (latency > quick)
            {
                slow++;
            }
            else if (call.IsAnswered)
            {
                answered++;
                longestAnswer = TimeSpan.FromTicks(Math.Max(longestAnswer.Ticks, latency.Ticks));
            }

            if (slow > _size / SamplesPerStraggler)
            {
                return latency;
            }
        }

        return answered >= _size - (_size / SamplesPerStraggler) ? longestAnswer : null;
    }
}
