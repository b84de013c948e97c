using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>Decides when the calls and singletons of a drained member have ended.</summary>
/// <param name="id">The member's id.</param>
internal sealed class DrainProgress(string id)
{
    /// <summary>Callers learn of the drain by gossip, so a call may still come after one reading without calls.</summary>
    private const int IdleReadings = 2;

    private MemberInfo? _member;
    private bool _wasDraining;
    private int _idle;

    /// <summary>What is left, as a sentence without a full stop.</summary>
    public string Remaining => _member switch
    {
        { Problem: { } problem } => $"{Name} doesn't report its calls: {problem}",
        { InFlight: > 0 and { } calls } => $"{Name} still has {Wording.Count(calls, "call")}{NameCalls(_member)}",
        { } member when FindJob(member) is { } job => $"{Name} still runs the singleton {job}",
        _ => $"It isn't known yet that the calls of {Name} have ended",
    };

    private string Name => _member?.Name ?? id;

    /// <summary>Takes the next view of a watch with traffic. Returns the outcome, or null while the wait goes on.</summary>
    public (bool HasEnded, string Text)? Next(ClusterView view)
    {
        if (view.Members.GetValueOrDefault(id) is not { } member)
        {
            return (true, $"{Name} has left the cluster");
        }

        // The member that answers may not know of the drain yet.
        var isReading = _member is null || view.Last.Traffic is not null;
        var wasDraining = _wasDraining;
        (_member, _wasDraining) = (member, wasDraining || member.IsDraining);
        if (member.State == MemberState.Failed || (wasDraining && !member.IsDraining))
        {
            return (false, member.State == MemberState.Failed ? $"{Name} failed while it was draining" : $"{Name} gets calls again: it was resumed or restarted");
        }

        _idle = member is { IsDraining: true, InFlight: 0, Problem: null } && FindJob(member) is null ? _idle + (isReading ? 1 : 0) : 0;
        return _idle >= IdleReadings ? (true, $"{Name} has finished its calls") : null;
    }

    private static string NameCalls(MemberInfo member) => member.Loads?.FindAll(static l => l.InFlight > 0) is [_, ..] loads
        ? $": {string.Join(", ", loads.OrderByDescending(static l => l.InFlight).Select(static l => $"{l.Method} ({l.InFlight})"))}"
        : "";

    private static string? FindJob(MemberInfo member) => member.Singletons?.Find(static s => s.FencingNumber is not null)?.Name;
}
