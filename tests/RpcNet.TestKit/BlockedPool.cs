namespace RpcNet.TestKit;

/// <summary>Blocks the whole thread pool, and lets it add no thread. Only a test that runs alone may use it.</summary>
public sealed class BlockedPool : IDisposable
{
    private readonly ManualResetEventSlim _released = new();
    private readonly int _maxWorkers;
    private readonly int _maxIo;
    private volatile bool _hasRun;

    public BlockedPool()
    {
        ThreadPool.GetMinThreads(out var minWorkers, out _);
        ThreadPool.GetMaxThreads(out _maxWorkers, out _maxIo);
        var threads = Math.Max(minWorkers, Environment.ProcessorCount);
        ThreadPool.SetMaxThreads(threads, _maxIo);
        for (var i = 200 + threads + ThreadPool.ThreadCount; i > 0; i--)
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => _released.Wait(), null);
        }

        ThreadPool.UnsafeQueueUserWorkItem(_ => _hasRun = true, null);
    }

    /// <summary>Waits for a condition on this thread. Returns whether it came true while the pool was blocked.</summary>
    public bool WaitFor(Func<bool> condition) => SpinWait.SpinUntil(condition, TimeSpan.FromSeconds(15)) && !_hasRun;

    public void Dispose()
    {
        _released.Set();
        ThreadPool.SetMaxThreads(_maxWorkers, _maxIo);
    }
}
