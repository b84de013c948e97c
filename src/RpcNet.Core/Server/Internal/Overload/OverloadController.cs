using System.Runtime.CompilerServices;

namespace RpcNet.Server.Internal;

/// <summary>
/// Decides whether a method's calls start, wait or are refused. On a suspicion of overload, calls only wait for a limit.
/// They're refused once the limit has proved to get more answers (docs/internals/overload.md).
/// </summary>
/// <remarks>It has no task, lock, clock or logger. Times are seconds.</remarks>
/// <param name="countUngated">Counts the running calls that started while the controller wasn't active.</param>
/// <param name="lastTrial">
/// Shared by a server's methods, which may wait for the same resource: when one of them last began a trial, or ended a call
/// from before its trial.
/// </param>
internal sealed class OverloadController(bool mayProbe, Func<int> countUngated, StrongBox<double> lastTrial)
{
    private const double LongestGap = 1.5;

    private readonly OverloadDetector _detector = new(mayProbe);
    private readonly LinkedList<OverloadEntry> _waiting = [];
    private readonly CallerShares _shares = new();
    private int _started;
    private double _gapUntil;
    private double _limitedAt;
    private double _lastFull;
    private double _lastBehind = double.NegativeInfinity;
    private double _lastBacklogEnd;

    /// <summary>Null during a gap, in which no call starts. Behind a gap, calls get through a full queue in time.</summary>
    private AdaptiveLimit? _limit;

    /// <summary>Whether more calls have waited than can be served. The newest ones start first then.</summary>
    private bool _isBehind;

    /// <summary>Why the controller is active. While it's null, calls start without <see cref="OnArrived"/>.</summary>
    public Slump? Cause { get; private set; }

    /// <summary>Whether even the quickest answers must be reported.</summary>
    public bool IsWatchful => (Cause ?? _detector.Slump) is not null;

    public int? Limit => _limit is null ? null : (int)Math.Ceiling(_limit.Calls);

    /// <summary>For operators. It outlasts the short lulls of a bursty load.</summary>
    public bool IsOverloaded { get; private set; }

    private bool IsRefusing => _isBehind && _limit is { Trial.MayRefuse: true, IsExceeded: true };

    /// <summary>A few calls can wait even under overload, and still be answered in time.</summary>
    private bool IsRoomFull => _waiting.Count > (Limit / 4) + Math.Min(_limit!.Lulls, _limit.Calls / 2);

    private int Running => _started + countUngated();

    public void OnArrived(double now, OverloadEntry call)
    {
        _limit?.OnArrival(now);
        _limit?.Trial.OnArrival(Running + _waiting.Count + 1);
        var hasRoom = _waiting.Count == 0 && Running < Limit;
        var isLight = _shares.WeightOf(call.Caller) < (IsRefusing ? 1 : 0.5) && _started < 1.5 * Limit;
        _shares.Add(call.Caller, 1);
        if (Cause is null || hasRoom || isLight || call.Timeout > Cause.SafeTimeout)
        {
            Start(now, call);
            return;
        }

        _lastFull = now;
        call.Place = _waiting.AddLast(call);
        if (IsRefusing && (_limit!.Lulls == 0 || IsRoomFull))
        {
            Refuse(call);
        }

        Advance(now);
    }

    /// <summary>Takes the end of any call, also of one that waited or was refused.</summary>
    /// <param name="call">Null if it never came to <see cref="OnArrived"/>.</param>
    public void OnEnded(double now, OverloadEntry? call, in CallEnd end)
    {
        if (call is { StartedAt: { } startedAt })
        {
            _started--;
            _shares.Add(call.Caller, -1);
            _limit?.OnEnded(now, startedAt, call.Crowd, end);
        }
        else if (call is { Place: not null })
        {
            _shares.Add(Take(call).Caller, -1);
        }

        _limit?.Trial.OnEnded(end, wasLimited: call is not null);
        if (_limit is null)
        {
            _detector.OnEnded(now, end, call is { IsProbe: true });
            if (end.GaveUp is not null)
            {
                Suspect(now);
            }
        }
        else if (call is null && !_limit.Trial.IsMeasuring)
        {
            _lastBacklogEnd = now;
            lastTrial.Value = now;
            Cause!.Add(now, end);
        }

        Advance(now);
    }

    /// <summary>Acts on the time. Call it at least every sixteenth of the patience while there's a <see cref="Cause"/>.</summary>
    public void Advance(double now)
    {
        if (_limit is not null)
        {
            ApplyLimit(now, _limit, Cause!);
        }
        else if (Cause is not null && (now >= _gapUntil || _detector.Slump != Cause || Running == 0))
        {
            for (var i = 0; i < OverloadDetector.Probes && _waiting.Last is { Value: var newest }; i++)
            {
                newest.IsProbe = true;
                Start(now, Take(newest));
            }

            LetGo(now);
        }
    }

    private void Suspect(double now)
    {
        if (_detector.SuspectsOverload(now, lastTrial.Value))
        {
            Cause = _detector.Slump!;
            _detector.Reset();
            _limit = new AdaptiveLimit(Cause, now);
            _limitedAt = now;
            _lastFull = now;
            _lastBacklogEnd = now;
            lastTrial.Value = now;
        }
        else if (_detector.NeedsProbe(now))
        {
            Cause = _detector.Slump!;
            _detector.Rest(now, Cause.Patience);
            _gapUntil = now + Math.Min(Cause.Patience / 4, LongestGap);
        }
    }

    private void ApplyLimit(double now, AdaptiveLimit limit, Slump cause)
    {
        // Light and patient callers have joined the backlog, so it can last longer than the calls from before the limit.
        var hasBacklog = Running >= Limit && now - _lastBacklogEnd < _lastBacklogEnd - _limitedAt + cause.Patience;
        var sharesBacklog = !limit.Trial.HasAnswered && now - lastTrial.Value < cause.Patience / 2;
        if (!limit.Trial.IsMeasuring && !hasBacklog && !sharesBacklog)
        {
            limit.StartMeasuring(now);
        }

        // While the backlog has all the threads, no request is read, so none waits here.
        _lastFull = _waiting.Count > 0 || !limit.Trial.IsMeasuring ? now : _lastFull;
        limit.Update(now, isFull: now - _lastFull < cause.Patience / 4);
        if (limit.HasFailed)
        {
            _detector.Rest(now, cause.Patience, limit.Trial.MayRefuse);
        }

        // A proven limit stays for a while, because overload often comes in waves.
        if (limit.HasFailed || now - _lastFull > (limit.Trial.IsProven ? 5 : 1) * cause.Patience)
        {
            LetGo(now);
            return;
        }

        var calls = _started + _waiting.Count;
        _isBehind = limit.Trial.HasSeenTooMany && calls > (_isBehind ? limit.Calls / 2 : limit.Servable);
        _lastBehind = _isBehind ? now : _lastBehind;
        IsOverloaded = limit.Trial.MayRefuse && now - _lastBehind < cause.Patience / 2;
        while (_waiting.Count > 0 && Running < Limit)
        {
            Start(now, Take((_isBehind && IsRoomFull ? _waiting.Last : _waiting.First)!.Value));
        }

        while (IsRefusing && IsRoomFull)
        {
            Refuse(_waiting.First!.Value);
        }
    }

    private void Refuse(OverloadEntry call)
    {
        _shares.Add(Take(call).Caller, -1);
        call.OnDecided(false);
    }

    private void LetGo(double now)
    {
        Cause = null;
        _limit = null;
        _isBehind = false;
        IsOverloaded = false;
        while (_waiting.First is { Value: var oldest })
        {
            Start(now, Take(oldest));
        }
    }

    private OverloadEntry Take(OverloadEntry call)
    {
        _waiting.Remove(call.Place!);
        call.Place = null;
        return call;
    }

    private void Start(double now, OverloadEntry call)
    {
        _started++;
        call.StartedAt = now;
        call.Crowd = Running;
        call.OnDecided(true);
    }
}
