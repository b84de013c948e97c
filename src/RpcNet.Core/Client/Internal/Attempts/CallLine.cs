namespace RpcNet.Client.Internal;

/// <summary>The calls of a channel that wait, in order, for a server with fewer than MaxCallsPerServer calls.</summary>
internal sealed class CallLine
{
    /// <summary>Other channels and processes don't say when their calls end, so the first call looks this often.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private Task _lastLeft = Task.CompletedTask;
    private TaskCompletionSource? _attemptEnded;

    /// <summary>Without this, a caller that makes one call after the other would keep its place at the server forever.</summary>
    public bool IsAheadOf(ClientCall call) => !call.IsFirstInLine && !Volatile.Read(ref _lastLeft).IsCompleted;

    public void OnAttemptEnded() => Volatile.Read(ref _attemptEnded)?.TrySetResult();

    /// <summary>Returns an attempt; none at the deadline, or if the call has no server left to wait for.</summary>
    public async ValueTask<Attempt> WaitAsync(ClientCall call, Func<bool> hasServers)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var turn = Interlocked.Exchange(ref _lastLeft, left.Task);
        try
        {
            Attempt attempt = default;
            while (!attempt.Exists && !call.Deadline.HasPassed && hasServers())
            {
                if (!turn.IsCompleted)
                {
                    await call.WaitAsync(turn, TimeSpan.FromHours(1)).ConfigureAwait(false);
                    continue;
                }

                var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                Interlocked.Exchange(ref _attemptEnded, ended);
                call.IsFirstInLine = true;
                attempt = call.Loop.Pick();
                call.IsFirstInLine = false;
                if (!attempt.Exists)
                {
                    await call.WaitAsync(ended.Task, LookInterval).ConfigureAwait(false);
                }
            }

            return attempt;
        }
        finally
        {
            _ = turn.ContinueWith(
                _ => left.SetResult(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }
}
