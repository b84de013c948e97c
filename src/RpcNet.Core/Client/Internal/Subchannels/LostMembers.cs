using RpcNet.Balancing;
using RpcNet.Resolvers;

namespace RpcNet.Client.Internal;

/// <summary>
/// The members that the cluster considers failed, although they may only be silent. A caller that has lost all of a
/// target's members is probably the one that's away, so its calls wait for these. Thread-safe.
/// </summary>
/// <param name="options">A member is kept for the pause timeout, or while its connection is silent.</param>
/// <param name="time">The clock.</param>
/// <param name="find">Returns a member's subchannel, if it has one.</param>
/// <param name="forgotten">Called when a member is no longer kept.</param>
internal sealed class LostMembers(
    RpcChannelOptions options, TimeProvider time, Func<RpcEndpoint, ISubchannel?> find, Action<RpcEndpoint> forgotten) : IDisposable
{
    /// <summary>The largest pause timeout of a host. A channel allows more than a timer does.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<RpcEndpoint, ITimer> _timers = new(ReferenceEqualityComparer.Instance);
    private volatile RpcEndpoint[] _members = [];

    public bool Contains(RpcEndpoint endpoint) => _members.Contains(endpoint);

    /// <returns>False if calls have no reason to wait for the member.</returns>
    public bool TryAdd(RpcEndpoint failed)
    {
        var isMember = failed.Resolved.Expected is not null;
        if (!isMember || options.PauseTimeout == TimeSpan.Zero || !WasServing(failed) || IsKnownDown(failed))
        {
            return false;
        }

        // The cluster can notice an outage before the connection does.
        var wait = find(failed) is { IsSteady: true } ? options.IdleTimeout : options.PauseTimeout;
        lock (_gate)
        {
            _timers[failed] = time.CreateTimer(_ => OnTimer(failed), null, Limit(wait), Timeout.InfiniteTimeSpan);
            _members = [.. _timers.Keys];
            return true;
        }
    }

    /// <summary>Returns the members that are still kept. It's the same object until they change.</summary>
    public IReadOnlyList<RpcEndpoint> Find()
    {
        foreach (var member in _members)
        {
            if (IsKnownDown(member))
            {
                Forget(member);
            }
        }

        return _members;
    }

    /// <summary>Returns the members that an endpoint stands for, because it has their node id or their address.</summary>
    public RpcEndpoint[] FindReplacedBy(RpcEndpoint added) =>
        Array.FindAll(_members, lost => lost.Resolved.ServerId == added.Resolved.ServerId || lost.Address.Equals(added.Address));

    public void Forget(RpcEndpoint member)
    {
        lock (_gate)
        {
            if (!_timers.Remove(member, out var timer))
            {
                return;
            }

            timer.Dispose();
            _members = [.. _timers.Keys];
        }

        forgotten(member);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var timer in _timers.Values)
            {
                timer.Dispose();
            }

            _timers.Clear();
            _members = [];
        }
    }

    /// <summary>A member that answers isn't away, so the cluster's verdict holds. A silent connection ends by itself.</summary>
    private void OnTimer(RpcEndpoint member)
    {
        var isSilent = find(member) is { IsSteady: false } subchannel && subchannel.Connections.Any();
        if (!isSilent)
        {
            Forget(member);
            return;
        }

        lock (_gate)
        {
            _timers.GetValueOrDefault(member)?.Change(Limit(options.PauseTimeout), Timeout.InfiniteTimeSpan);
        }
    }

    private static TimeSpan Limit(TimeSpan wait) => wait < LongestWait ? wait : LongestWait;

    private bool IsKnownDown(RpcEndpoint member) => find(member) is { IsKnownDown: true };

    private static bool WasServing(RpcEndpoint member) => member.ReportedState == ResolvedState.Ready
        && !StateTags.IsSet(member.Tags, StateTags.Draining)
        && !StateTags.IsSet(member.Tags, StateTags.Starting);
}
