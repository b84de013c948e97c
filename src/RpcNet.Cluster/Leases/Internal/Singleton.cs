using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Membership;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;

namespace RpcNet.Cluster.Leases;

/// <summary>Competes for a lease, and runs a job while it has it. This is the only renewal loop, whatever the store.</summary>
/// <remarks>
/// The job is stopped after 70 % of the lease's duration. The rest is for the job to end, and for clocks that run at different speeds. Longer
/// leases aren't renewed less often, so that a restarted member soon learns of them. The properties may be read concurrently.
/// </remarks>
internal sealed class Singleton
{
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EagerInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan EagerTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestBackoff = TimeSpan.FromMinutes(1);

    private readonly SingletonJob _job;
    private readonly ClusterNode _node;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly LeaseClient _client;
    private readonly LeaseClashes _clashes;
    private readonly Random _random;
    private volatile HeldLease? _lease;
    private volatile string? _jobProblem;
    private volatile string? _clash;

    public Singleton(SingletonJob job, ClusterNode node, ILeaseStore store, TimeProvider time, ILoggerFactory loggers)
    {
        (_job, _node, _time, _logger) = (job, node, time, SafeLogger.Create(loggers, LeaseLog.Category));
        var holder = new LeaseHolder($"{node.Local.Id}/{Guid.NewGuid().ToString("N")[..12]}", node.ClusterName, job.Name, job.Class);
        _client = new LeaseClient(job, holder.ToString(), store, time, _logger)
        {
            Tags = [MembershipMetrics.TagOf(node), new("rpcnet.singleton", job.Name)],
        };
        _clashes = new LeaseClashes(job, node, time);
        _random = new Random((int)StableHash.Of($"{node.Local.Id}/{job.Name}"));
    }

    public string Name => _job.Name;

    /// <summary>Null unless this member holds the lease.</summary>
    public long? FencingNumber => _lease is { IsCertain: true } lease ? lease.FencingNumber : null;

    /// <summary>What is wrong with the job; null if nothing is.</summary>
    public string? JobProblem => _jobProblem ?? _clash
        ?? (FencingNumber is not null && _node.Members.FirstOrDefault(m => m is { IsLocal: false, State: MemberState.Alive } && IsTagged(m)) is { } other
            ? $"{other.Name} says that it runs the job too; all members need the same store"
            : null);

    /// <summary>What is wrong with the job or the store; null if nothing is.</summary>
    public string? Problem => JobProblem ?? (_job.IsDraining(_node.Local) ? null : _client.Problem);

    /// <summary>Why this member doesn't run the job, if it knows.</summary>
    public string? Obstacle => FencingNumber is not null ? null : Problem ?? (_job.IsDraining(_node.Local) ? "it's draining" : _client.Obstacle);

    /// <param name="stopping">Makes the member hand the job over.</param>
    /// <param name="abandoning">Ends the wait for a job that doesn't stop. Its lease then expires.</param>
    public async Task RunAsync(CancellationToken stopping, CancellationToken abandoning)
    {
        var backoff = FirstBackoff;
        MembershipMetrics.Coordination.Held[this] = () => new(FencingNumber is null ? 0 : 1, _client.Tags);
        try
        {
            while (true)
            {
                var lease = await TakeAsync(stopping, abandoning).ConfigureAwait(false);
                var started = _time.GetTimestamp();
                if (await HoldAsync(lease, stopping, abandoning).ConfigureAwait(false) is { } failure)
                {
                    // Meanwhile another member gets its turn.
                    _jobProblem = $"the job failed: {failure.Message.TrimEnd('.')}";
                    backoff = _time.GetElapsedTime(started) > LongestBackoff ? FirstBackoff : backoff;
                    await Task.Delay(backoff, _time, stopping).ConfigureAwait(false);
                    backoff = 2 * backoff < LongestBackoff ? 2 * backoff : LongestBackoff;
                }

                _jobProblem = null;
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The host stops.
        }
        finally
        {
            MembershipMetrics.Coordination.Held.TryRemove(this, out _);
        }
    }

    private async Task<HeldLease> TakeAsync(CancellationToken stopping, CancellationToken abandoning)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task vacated = Task.CompletedTask;
        long? lastTagged = null;
        try
        {
            while (true)
            {
                stopping.ThrowIfCancellationRequested();
                var isDraining = _job.IsDraining(_node.Local);
                var taken = isDraining ? null : await _client.TryTakeAsync(stopping, abandoning).ConfigureAwait(false);
                ReportClash(isDraining || _client.Problem is not null ? null : _clashes.Find(_client.RecordOfOthers));
                if (taken is var (fence, sent))
                {
                    return new HeldLease(Name, fence, sent, 0.7 * _job.Duration, _time, e => LeaseLog.JobFailed(_logger, Name, e));
                }

                // The holder drops its tag when it begins to hand over. The random delays keep the others from asking at the same moment.
                if (_node.Members.Any(IsTagged))
                {
                    vacated = vacated.IsCompleted ? _node.WaitForAsync(members => !members.Any(IsTagged), waiting.Token).AsTask() : vacated;
                    await Task.WhenAny(vacated, Task.Delay(PollInterval, _time, waiting.Token)).ConfigureAwait(false);
                    await Task.Delay(EagerInterval * _random.NextDouble(), _time, stopping).ConfigureAwait(false);
                    lastTagged = _time.GetTimestamp();
                }
                else
                {
                    var isEager = _client.Problem is null && (_client.LostRace || (lastTagged is { } at && _time.GetElapsedTime(at) < EagerTime));
                    await Task.Delay(isEager ? EagerInterval * (1 + _random.NextDouble()) : PollInterval / 2, _time, stopping).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            await waiting.CancelAsync().ConfigureAwait(false);
        }
    }

    private void ReportClash(string? clash)
    {
        if (clash is not null && clash != _clash)
        {
            LeaseLog.Clash(_logger, Name, RpcText.ToPrintable(clash));
        }

        _clash = clash;
    }

    private bool IsTagged(ClusterMember member) => SingletonTag.Lists(member, Name);

    /// <returns>What the job threw.</returns>
    private async Task<Exception?> HoldAsync(HeldLease lease, CancellationToken stopping, CancellationToken abandoning)
    {
        if (!lease.IsCertain || stopping.IsCancellationRequested)
        {
            lease.Expire();
            await _client.ReleaseAsync(lease.FencingNumber, abandoning).ConfigureAwait(false);
            return null;
        }

        _lease = lease;
        MembershipMetrics.Coordination.Acquisitions.Add(1, _client.Tags);
        LeaseLog.Started(_logger, Name, lease.FencingNumber);
        using var holding = CancellationTokenSource.CreateLinkedTokenSource(abandoning);
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var renewing = RenewAsync(lease, holding.Token);
        var running = Task.Run(() => RunJobAsync(lease), CancellationToken.None);
        try
        {
            await SetTagAsync(isRunning: true).ConfigureAwait(false);
            var unwanted = _node.WaitForAsync(_ => _job.IsDraining(_node.Local), watching.Token).AsTask();
            await Task.WhenAny(running, unwanted, lease.Ended).ConfigureAwait(false);
            var reason = unwanted.IsCompletedSuccessfully ? "draining" : unwanted.IsCompleted ? "stopping" : null;
            await StopAsync(lease, running, abandoning).ConfigureAwait(false);
            if (reason is not null)
            {
                LeaseLog.Stopped(_logger, Name, reason);
            }
        }
        finally
        {
            lease.Expire();
            await watching.CancelAsync().ConfigureAwait(false);
            await holding.CancelAsync().ConfigureAwait(false);
            await renewing.ConfigureAwait(false);
        }

        await _client.ReleaseAsync(lease.FencingNumber, abandoning).ConfigureAwait(false);
        return await running.ConfigureAwait(false);
    }

    /// <summary>Cancels the job's token and waits for the job. The lease is renewed meanwhile, if it still lasts.</summary>
    private async Task StopAsync(HeldLease lease, Task running, CancellationToken abandoning)
    {
        if (!lease.Lasts)
        {
            MembershipMetrics.Coordination.Losses.Add(1, _client.Tags);
            LeaseLog.Lost(_logger, Name, _client.Obstacle ?? "this process stood still");
        }

        var stopped = Task.WhenAll(Task.Run(lease.StopJob, CancellationToken.None), running);
        await SetTagAsync(isRunning: false).ConfigureAwait(false);
        var patience = 0.3 * _job.Duration;
        await stopped.WaitAsync(patience, _time, abandoning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopped.IsCompleted && lease.Lasts)
        {
            _jobProblem = "the job still runs although its token is cancelled";
            LeaseLog.SlowToStop(_logger, Name, patience);
            await Task.WhenAny(stopped, lease.Ended).WaitAsync(abandoning).ConfigureAwait(false);
        }

        if (!stopped.IsCompleted)
        {
            _jobProblem = "the job ignores its token and runs without the lease";
            LeaseLog.RunsWithoutLease(_logger, Name);
        }

        await stopped.WaitAsync(abandoning).ConfigureAwait(false);
    }

    private async Task<Exception?> RunJobAsync(HeldLease lease)
    {
        try
        {
            await _job.RunAsync(lease, lease.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (lease.Token.IsCancellationRequested)
        {
            // The job has stopped as it was asked to.
        }
        catch (Exception e)
        {
            LeaseLog.JobFailed(_logger, Name, e);
            return e;
        }

        return null;
    }

    private async Task RenewAsync(HeldLease lease, CancellationToken cancellationToken)
    {
        var interval = _job.Duration / 5 < RenewalInterval ? _job.Duration / 5 : RenewalInterval;
        var isRenewed = true;
        while (true)
        {
            // Only the store can end a doubt, so it's asked at once.
            var pause = isRenewed
                ? lease.Doubted.WaitAsync(interval, _time, cancellationToken)
                : Task.Delay(interval / 4, _time, cancellationToken);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!lease.Lasts || cancellationToken.IsCancellationRequested)
            {
                return;
            }

            if (isRenewed && !lease.IsCertain)
            {
                LeaseLog.InDoubt(_logger, Name);
            }

            isRenewed = await _client.TryRenewAsync(lease, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task SetTagAsync(bool isRunning)
    {
        try
        {
            await _node.SetSingletonAsync(Name, isRunning).ConfigureAwait(false);
            if (isRunning && !IsTagged(_node.Local))
            {
                LeaseLog.NoRoomForTag(_logger, Name);
            }
        }
        catch (ObjectDisposedException)
        {
            // The node has failed, and the host stops.
        }
    }
}
