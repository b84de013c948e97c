namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The same job behind each kind of limit. A job of 0 ms only yields its thread.</summary>
[RpcService("benchmark.Jobs")]
public interface IJobs
{
    [RpcConcurrencyLimit(Jobs.Slots, MaxWaiting = 100_000)]
    Task RunInSlotAsync(int milliseconds, CancellationToken cancellationToken = default);

    Task RunInSemaphoreAsync(int milliseconds, CancellationToken cancellationToken = default);

    Task RunAsync(int milliseconds, CancellationToken cancellationToken = default);
}
