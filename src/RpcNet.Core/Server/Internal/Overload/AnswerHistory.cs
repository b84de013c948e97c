namespace RpcNet.Server.Internal;

/// <summary>Remembers a method's latest answer of each latency, in fixed memory. Times are seconds.</summary>
internal sealed class AnswerHistory
{
    /// <summary>Quicker answers aren't told apart.</summary>
    public const double Shortest = 0.005;

    private const int BucketsPerDoubling = 4;

    private readonly Answer[] _latest = new Answer[20 * BucketsPerDoubling];

    public Answer Last { get; private set; }

    public void Add(double now, in CallEnd end)
    {
        Last = new Answer(Last.Number + 1, now, end.Crowd);
        _latest[BucketOf(end.Latency)] = Last;
    }

    /// <summary>Returns the latest answer that was quicker than a latency. Its number is 0 if there's none.</summary>
    public Answer LastBelow(double latency)
    {
        Answer last = default;
        foreach (var answer in _latest.AsSpan(0, BucketOf(latency)))
        {
            last = answer.Number > last.Number ? answer : last;
        }

        return last;
    }

    private int BucketOf(double latency) =>
        (int)Math.Clamp(Math.Log2(latency / Shortest) * BucketsPerDoubling, 0, _latest.Length - 1);

    internal readonly record struct Answer(long Number, double Time, int Crowd);
}
