using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Notices when this process was paused or heard nobody for a while. Right after that, its verdicts about others are void, and
/// others' verdicts about it say nothing about its health.
/// </summary>
/// <remarks>The <see cref="SwimMachine"/> reports every input and every received message. Has no effects.</remarks>
internal sealed class Interruptions(LocalNode node)
{
    private static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan ExcuseTime = TimeSpan.FromSeconds(30);

    private TimeSpan _lastInput;
    private TimeSpan _excusedUntil = TimeSpan.MinValue;

    /// <summary>When the last message came in.</summary>
    public TimeSpan LastReceived { get; private set; }

    /// <summary>From when on the local node may accuse others again: what came in during a pause must be read first.</summary>
    public TimeSpan NoVerdictsBefore { get; private set; } = TimeSpan.MinValue;

    /// <summary>Whether a refutation may say that it follows from an interruption.</summary>
    public bool IsExcused(TimeSpan now) => now < _excusedUntil;

    public void Start(TimeSpan now) => LastReceived = now;

    /// <summary>Notes an input.</summary>
    /// <returns>How late the machine was woken, when that is more than the threshold; otherwise zero.</returns>
    public TimeSpan NoteInput(TimeSpan now)
    {
        // What was due before the last input was handled is late for another reason: a confirmation shortened a suspicion, or
        // that input already noticed the pause.
        var due = Max(node.Timers.NextDue, _lastInput);
        _lastInput = now;
        var threshold = node.Settings.PauseThreshold;
        return threshold == TimeSpan.Zero || due == TimeSpan.MaxValue || now - due <= threshold ? TimeSpan.Zero : now - due;
    }

    public void NoteReceived(TimeSpan now)
    {
        if (now - LastReceived > LongSilence && node.Members.Live.Count + node.Members.Dead.Count > 0)
        {
            _excusedUntil = now + ExcuseTime;
        }

        LastReceived = now;
    }

    /// <summary>The process goes on after a pause.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="duration">How long the pause was.</param>
    /// <param name="lost">How far the clock moved meanwhile.</param>
    public void Resume(TimeSpan now, TimeSpan duration, TimeSpan lost)
    {
        var probeInterval = node.Settings.ProbeInterval;
        LastReceived += lost;
        NoVerdictsBefore = Max(NoVerdictsBefore, now + Max(Min(duration, 6 * probeInterval), 2 * probeInterval));
        _excusedUntil = now + ExcuseTime;
    }
}
