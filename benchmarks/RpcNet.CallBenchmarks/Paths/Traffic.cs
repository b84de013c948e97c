namespace RpcNet.CallBenchmarks.Paths;

/// <summary>Counts the packets of one protocol in one direction of a path. The path's thread writes, and any thread reads.</summary>
internal sealed class Traffic
{
    private long _delivered;
    private long _lost;
    private long _bytes;

    public long DeliveredBytes => Volatile.Read(ref _bytes);

    public double LossPercent
    {
        get
        {
            var lost = Volatile.Read(ref _lost);
            return 100.0 * lost / Math.Max(1, lost + Volatile.Read(ref _delivered));
        }
    }

    public void CountLoss() => _lost++;

    public void CountDelivery(int bytes)
    {
        _delivered++;
        _bytes += bytes;
    }
}
