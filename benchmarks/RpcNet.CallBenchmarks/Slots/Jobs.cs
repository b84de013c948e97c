namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The jobs of a worker's process.</summary>
internal sealed class Jobs : IJobs
{
    public const int Slots = 4;

    /// <summary>The length of a job that runs until <see cref="Release"/> has been called.</summary>
    public const int UntilReleased = -1;

    private static readonly SemaphoreSlim Semaphore = new(Slots);
    private static volatile TaskCompletionSource _released = new();

    public static void Hold() => _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static void Release() => _released.SetResult();

    public Task RunInSlotAsync(int milliseconds, CancellationToken cancellationToken) =>
        RunAsync(milliseconds, cancellationToken);

    public async Task RunInSemaphoreAsync(int milliseconds, CancellationToken cancellationToken)
    {
        await Semaphore.WaitAsync(cancellationToken);
        try
        {
            await RunAsync(milliseconds, cancellationToken);
        }
        finally
        {
            Semaphore.Release();
        }
    }

    public async Task RunAsync(int milliseconds, CancellationToken cancellationToken)
    {
        await Task.Yield();
        await (milliseconds == UntilReleased ? _released.Task : Task.Delay(milliseconds, cancellationToken));
    }
}
