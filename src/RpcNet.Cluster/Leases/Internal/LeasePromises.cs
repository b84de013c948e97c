namespace RpcNet.Cluster.Leases;

/// <summary>What a member has promised: each lease to one holder at a time, until it's released or its duration is over.</summary>
/// <remarks>Has no clock and no I/O. Every member has one, whether or not it has singletons. May be called concurrently.</remarks>
internal sealed class LeasePromises
{
    private const int MaxLeases = 4096;

    /// <summary>A candidate that has stopped asking for this long loses its turn.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Then another candidate gets the turn, since it may reach more members.</summary>
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Promise> _promises = new(StringComparer.Ordinal);

    /// <summary>Notes that the job may have run with a fencing number, which ends all leases with lower ones.</summary>
    public void NoteRun(string name, long fence)
    {
        lock (_promises)
        {
            _promises.GetValueOrDefault(name)?.NoteRun(fence);
        }
    }

    /// <param name="uptime">The time since the member started.</param>
    /// <param name="request">The request.</param>
    public LeaseAnswer Answer(TimeSpan uptime, LeaseRequest request)
    {
        var asked = request.Record;
        lock (_promises)
        {
            if (!_promises.TryGetValue(request.Name, out var promise))
            {
                if (_promises.Count >= MaxLeases)
                {
                    return default;
                }

                _promises[request.Name] = promise = new Promise();
            }

            if (uptime - promise.Since >= promise.Record.Duration)
            {
                // A take that was never withdrawn may have succeeded.
                promise.NoteRun(promise.Record.FencingNumber);
                promise.Record = default;
            }

            // Requests overtake each other, so a renewal may come after its release.
            var isOpen = promise.Record.Holder is null || (promise.Record.Holder == asked.Holder && promise.Record.FencingNumber <= asked.FencingNumber);
            var isGranted = request.Step switch
            {
                LeaseStep.Read => true,
                LeaseStep.Take => isOpen && asked.FencingNumber > promise.HighestFence,
                LeaseStep.Renew => isOpen && asked.FencingNumber >= promise.LastRun
                    && promise.Released != (asked.Holder, asked.FencingNumber),
                LeaseStep.Release or LeaseStep.Withdraw => isOpen,
                LeaseStep.Turn => promise.Record.Holder is null && promise.Turn?.Allows(asked.Holder, uptime) != false,
                _ => false,
            };
            if (isGranted && request.Step != LeaseStep.Read)
            {
                promise.Apply(uptime, request);
            }

            var isInformed = promise.HasSeenHolder || uptime >= asked.Duration;
            var record = promise.Record with { FencingNumber = promise.HighestFence };
            return new LeaseAnswer(isGranted, isInformed, record) { LastRun = promise.LastRun };
        }
    }

    private sealed record Turn(string? Candidate, TimeSpan Since, TimeSpan LastAsked)
    {
        public bool Allows(string? candidate, TimeSpan now) =>
            candidate == Candidate || now - LastAsked >= TurnTimeout || now - Since >= LongestTurn;
    }

    private sealed class Promise
    {
        public LeaseRecord Record { get; set; }

        public TimeSpan Since { get; private set; }

        public long HighestFence { get; private set; }

        /// <summary>Whether a holder has renewed or released the lease here.</summary>
        public bool HasSeenHolder { get; private set; }

        public (string? Holder, long Fence) Released { get; private set; }

        public long LastRun { get; private set; }

        public Turn? Turn { get; private set; }

        public void NoteRun(long fence)
        {
            LastRun = Math.Max(LastRun, fence);
            HighestFence = Math.Max(HighestFence, fence);
        }

        public void Apply(TimeSpan uptime, LeaseRequest request)
        {
            var asked = request.Record;
            if (request.Step == LeaseStep.Turn)
            {
                Turn = new Turn(asked.Holder, Turn is { } last && last.Candidate == asked.Holder ? last.Since : uptime, uptime);
                return;
            }

            Record = asked;
            Since = uptime;
            HighestFence = Math.Max(HighestFence, asked.FencingNumber);
            if (request.Step is LeaseStep.Renew or LeaseStep.Release && asked.FencingNumber >= LastRun)
            {
                HasSeenHolder = true;
                LastRun = asked.FencingNumber;
                Turn = null;
            }

            if (request.Step is LeaseStep.Release or LeaseStep.Withdraw)
            {
                (Released, Record) = ((Record.Holder, Record.FencingNumber), default);
            }
        }
    }
}
