namespace RpcNet.Server.Internal;

/// <summary>Counts each caller's calls in progress, to tell light callers from heavy ones in constant time.</summary>
internal sealed class CallerShares
{
    private readonly Dictionary<object, long> _calls = [];
    private long _sum;
    private long _sumOfSquares;

    /// <summary>The caller's calls with one more, as a share of what the caller of an average call has.</summary>
    public double WeightOf(object caller) => _sum == 0 ? 1 : (_calls.GetValueOrDefault(caller) + 1.0) * _sum / _sumOfSquares;

    public void Add(object caller, int calls)
    {
        _calls.Remove(caller, out var before);
        var after = before + calls;
        _sum += calls;
        _sumOfSquares += (after * after) - (before * before);
        if (after > 0)
        {
            _calls[caller] = after;
        }
    }
}
