using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Membership;

namespace RpcNet.Cluster.Leases;

/// <summary>Takes, renews and releases one lease in a store. No method throws, and each ends in time whatever the store does.</summary>
/// <remarks>One call at a time. <see cref="Problem"/> and <see cref="Obstacle"/> may be read concurrently.</remarks>
/// <param name="job">The singleton.</param>
/// <param name="holder">This process's name in the store, which no other process has.</param>
/// <param name="store">The store.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where to log.</param>
internal sealed class LeaseClient(SingletonJob job, string holder, ILeaseStore store, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan LongestAttempt = TimeSpan.FromSeconds(10);

    /// <summary>Failures that end sooner are normal while members come and go.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    private LeaseRecord _record;
    private long _recordSince;
    private long _highestFence;
    private long? _failingSince;
    private string? _postponement;

    /// <summary>The attributes of the singleton's metrics.</summary>
    public required KeyValuePair<string, object?>[] Tags { get; init; }

    /// <summary>The last record that was seen; the default value if it's this process's own.</summary>
    public LeaseRecord RecordOfOthers => _record.Holder == holder ? default : _record;

    /// <summary>Why the store has been failing for more than a moment; null if it works.</summary>
    public string? Problem { get; private set; }

    /// <summary>Why the last attempt didn't take or renew the lease.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>Whether the last attempt found the lease free, and another member was faster.</summary>
    public bool LostRace { get; private set; }

    /// <param name="cancellationToken">Prevents a write. One that has begun goes on, so that the caller learns of a lease that it must release.</param>
    /// <param name="abandoning">Ends the attempt at once.</param>
    /// <returns>The fencing number and the clocks before the write; null if the lease wasn't taken.</returns>
    public async Task<(long Fence, ClockReading Sent)?> TryTakeAsync(CancellationToken cancellationToken, CancellationToken abandoning)
    {
        (long, ClockReading)? taken = null;
        LostRace = false;
        await TryAsync(TakeAsync, showsHealth: true, abandoning).ConfigureAwait(false);
        return taken;

        async Task TakeAsync(CancellationToken token)
        {
            var record = await store.ReadAsync(job.Key, token).ConfigureAwait(false);
            token.ThrowIfCancellationRequested();
            if (!IsFree(record) || cancellationToken.IsCancellationRequested)
            {
                Obstacle = record.Holder is null
                    ? "the store has lost the lease"
                    : $"waits until {LeaseHolder.Parse(record.Holder).Process} releases the lease or it expires";
                return;
            }

            // The time of day carries the order over the loss of a store, and over a change to another one.
            var (fence, sent) = (Math.Max(_highestFence + 1, time.GetUtcNow().ToUnixTimeMilliseconds()), ClockReading.Now(time));
            LostRace = !await WriteAsync(holder, fence, token).ConfigureAwait(false);
            (taken, Obstacle) = (LostRace ? null : (fence, sent), LostRace ? "another member was faster, or too few agree" : null);
        }
    }

    /// <summary>Extends the lease, or ends it if the store has another holder.</summary>
    /// <returns>Whether it was extended.</returns>
    public async Task<bool> TryRenewAsync(HeldLease lease, CancellationToken cancellationToken)
    {
        var sent = ClockReading.Now(time);
        var isRenewed = false;
        await TryAsync(RenewAsync, showsHealth: true, cancellationToken).ConfigureAwait(false);
        return isRenewed;

        async Task RenewAsync(CancellationToken token)
        {
            try
            {
                isRenewed = await WriteOwnAsync(holder, lease.FencingNumber, token).ConfigureAwait(false);
                Obstacle = isRenewed ? null : throw new LeaseLostException("the store no longer has this member as the holder");
                lease.Extend(sent);
            }
            catch (LeaseLostException e)
            {
                Obstacle = e.Message;
                lease.Expire();
            }
        }
    }

    /// <summary>Frees the lease if it's still this process's. If that fails, it expires.</summary>
    public Task ReleaseAsync(long fence, CancellationToken cancellationToken) =>
        TryAsync(token => WriteOwnAsync(null, fence, token), showsHealth: false, cancellationToken);

    private bool IsFree(LeaseRecord record)
    {
        if (record != _record)
        {
            (_record, _recordSince) = (record, time.GetTimestamp());
        }

        // After a deletion or a restored backup, the last holder may still be running. With the quorum, a lower number only means that
        // other members have answered.
        var isForgotten = record.FencingNumber < _highestFence && store is not QuorumLeaseStore;
        _highestFence = Math.Max(_highestFence, record.FencingNumber);
        return record.Holder == holder
            || (record.Holder is null && !isForgotten)
            || time.GetElapsedTime(_recordSince) >= (isForgotten && job.Duration > record.Duration ? job.Duration : record.Duration);
    }

    private async Task<bool> WriteAsync(string? next, long fence, CancellationToken cancellationToken)
    {
        var record = new LeaseRecord(next, fence, _record.Version + 1, job.Duration);
        var isWritten = await store.TryWriteAsync(job.Key, _record, record, cancellationToken).ConfigureAwait(false);

        // A late answer must not change what the next attempt works with.
        cancellationToken.ThrowIfCancellationRequested();
        if (isWritten)
        {
            (_record, _highestFence) = (record, fence);
        }

        return isWritten;
    }

    /// <returns>False if the lease is no longer this process's.</returns>
    private async Task<bool> WriteOwnAsync(string? next, long fence, CancellationToken cancellationToken)
    {
        // An earlier write may have happened although its answer was lost.
        while (!await WriteAsync(next, fence, cancellationToken).ConfigureAwait(false))
        {
            var record = await store.ReadAsync(job.Key, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            if (record.Holder != holder || record.FencingNumber != fence)
            {
                return false;
            }

            _record = record != _record ? record : throw new InvalidOperationException("the store refused to replace the record that it returns");
        }

        return true;
    }

    /// <param name="showsHealth">Whether success means that the store works. A release needs no majority.</param>
    private async Task TryAsync(Func<CancellationToken, Task> attempt, bool showsHealth, CancellationToken cancellationToken)
    {
        var (started, limit) = (time.GetTimestamp(), 0.3 * job.Duration < LongestAttempt ? 0.3 * job.Duration : LongestAttempt);
        using var timeout = new Deadline(limit, time, cancellationToken);
        try
        {
            // An attempt that outlives its time may still fail.
            var running = attempt(timeout.Token);
            _ = running.ContinueWith(static t => t.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            await running.WaitAsync(timeout.Token).ConfigureAwait(false);
            if (!showsHealth)
            {
                return;
            }

            if (Problem is not null)
            {
                LeaseLog.StoreRecovered(logger, job.Name);
            }

            (_failingSince, Problem) = (null, null);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The job has ended, or the host waits no longer.
        }
        catch (NoMajorityException e) when (e.IsExpected)
        {
            Obstacle = e.Message;
            if (e.Message != _postponement)
            {
                LeaseLog.Postponed(logger, job.Name, _postponement = e.Message);
            }
        }
        catch (Exception e)
        {
            MembershipMetrics.Coordination.Errors.Add(1, Tags);
            Obstacle = timeout.Token.IsCancellationRequested ? $"the store doesn't answer within {limit}" : e.Message.TrimEnd('.');
            if (time.GetElapsedTime(_failingSince ??= started) >= Tolerance)
            {
                if (Problem is null)
                {
                    LeaseLog.StoreFailed(logger, job.Name, Obstacle);
                }

                Problem = Obstacle;
            }
        }
    }
}
