using System.Diagnostics.Metrics;

namespace RpcNet.AI.Tests.Support;

/// <summary>Follows the queue of the batcher that has this <see cref="Name"/>.</summary>
internal sealed class BatchQueue : IDisposable
{
    private readonly MeterListener _listener = new();
    private int _length;

    public BatchQueue()
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "rpcnet.batch.queue.size")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((_, change, tags, _) =>
        {
            if (Name.Equals(tags[0].Value))
            {
                Interlocked.Add(ref _length, change);
            }
        });
        _listener.Start();
    }

    public string Name { get; } = Guid.NewGuid().ToString();

    public int Length => Volatile.Read(ref _length);

    public void Dispose() => _listener.Dispose();
}
