using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;
using RpcNet.Resolvers;

namespace RpcNet.Cluster.Membership;

/// <summary>
/// The seeds: looks up their addresses whenever the state machine asks for them, and knows whether the node has joined through
/// one.
/// </summary>
/// <remarks>Seeds may be added concurrently. Everything else is called by the <see cref="MembershipLoop"/>.</remarks>
internal sealed class SeedList(
    IEnumerable<string> seeds, MembershipLoop loop, GossipConnections connections, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(10);

    private readonly List<string> _seeds = [.. seeds];
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LogLimiter _silenceLog = new(time, WarningInterval);
    private Task _lookup = Task.CompletedTask;
    private TimeSpan _silentSince = TimeSpan.MinValue;

    /// <summary>How the names of seeds become addresses.</summary>
    public required Func<string, CancellationToken, Task<IPAddress[]>> Lookup { get; set; }

    /// <summary>Completes when a seed has answered, others have found this node, or it's the first of its cluster.</summary>
    public Task Joined => _joined.Task;

    public void Add(string seed)
    {
        lock (_lock)
        {
            if (!_seeds.Contains(seed, StringComparer.Ordinal))
            {
                _seeds.Add(seed);
            }
        }
    }

    /// <summary>A seed has answered.</summary>
    public void NoteAnswer()
    {
        ClusterLog.SeedAnswered(logger);
        _joined.TrySetResult();
    }

    /// <summary>Ends the wait for a seed.</summary>
    public void Fail(Exception reason)
    {
        _joined.TrySetException(reason);
        _ = _joined.Task.Exception;
    }

    /// <summary>Starts to look up the seeds' addresses, unless that's still going on.</summary>
    public void Resolve()
    {
        if (_lookup.IsCompleted && !_stop.IsCancellationRequested)
        {
            var current = Current();
            _lookup = Task.Run(() => ResolveAsync(current));
        }
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _lookup.ConfigureAwait(false);
        _stop.Dispose();
    }

    private string[] Current()
    {
        lock (_lock)
        {
            return [.. _seeds];
        }
    }

    private async Task ResolveAsync(string[] current)
    {
        try
        {
            // Each seed is asked as soon as it has an address: the name servers of others may be slow.
            var all = new List<IPEndPoint>();
            var isComplete = true;
            await foreach (var lookup in Task.WhenEach(current.Select(ResolveAsync)).ConfigureAwait(false))
            {
                if (await lookup.ConfigureAwait(false) is { } addresses)
                {
                    all.AddRange(addresses);
                    loop.Post(static (machine, now, state) => machine.SeedsResolved(now, (List<IPEndPoint>)state!), addresses);
                }
                else
                {
                    isComplete = false;
                }
            }

            loop.Post((machine, now, _) => CheckProgress(now, machine, all, isComplete));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <returns>Null when the name has no address at present.</returns>
    private async Task<List<IPEndPoint>?> ResolveAsync(string seed)
    {
        _ = HostPort.TryParse(seed, out var endPoint);
        if (endPoint is not DnsEndPoint name)
        {
            return endPoint is IPEndPoint ip ? [ip] : [];
        }

        using var timeout = new Deadline(LookupTimeout, time, _stop.Token);
        try
        {
            var addresses = await Lookup(name.Host, timeout.Token).ConfigureAwait(false);
            return [.. addresses.Select(a => new IPEndPoint(a, name.Port))];
        }
        catch (Exception e) when (e is not OperationCanceledException || !_stop.IsCancellationRequested)
        {
            ClusterLog.SeedUnresolved(logger, seed, e is OperationCanceledException ? $"no answer within {LookupTimeout}" : e.Message);
            return null;
        }
    }

    /// <summary>
    /// Ends the wait for a seed when others have found this node, and when it's a seed itself and no other answers: one node must
    /// be the first, and a rolling deployment starts the next node only when this one is ready.
    /// </summary>
    private void CheckProgress(TimeSpan now, SwimMachine machine, List<IPEndPoint> addresses, bool isComplete)
    {
        var own = machine.Local.Address;
        if (isComplete && addresses.TrueForAll(own.Equals))
        {
            _joined.TrySetResult();
            machine.NoOtherSeeds(now);
            return;
        }

        if (machine.LiveCount > 1)
        {
            _joined.TrySetResult();

            // Without a table, the node still needs a seed for the quorum.
            if (machine.KnowsMembers)
            {
                _silentSince = TimeSpan.MinValue;
                return;
            }
        }

        if (_silentSince == TimeSpan.MinValue)
        {
            _silentSince = now;
        }

        if (now - _silentSince < AnswerTimeout)
        {
            return;
        }

        // This gives no quorum, since other members may exist behind a partition.
        var isSeed = addresses.Contains(own);
        if (isSeed && _joined.TrySetResult())
        {
            ClusterLog.FirstNode(logger, string.Join(", ", Current()));
        }

        if (!isSeed && _silenceLog.ShouldLog(out _))
        {
            ClusterLog.SeedsSilent(
                logger, string.Join(", ", Current()), connections.FailureOf(addresses) ?? "no answer; check the addresses and that a seed is up");
        }
    }
}
