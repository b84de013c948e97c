namespace RpcNet.Cluster.Leases;

/// <summary>What a member has promised: each lease to one holder at a time, until it's released or its duration is over.</summary>
/// <remarks>Has no clock and no I/O. Every member has one, whether or not it has singletons. May be called concurrently.</remarks>
/// <param name="meetingTime">How long a member must run until it has met the others.</param>
internal sealed class LeasePromises(TimeSpan meetingTime)
{
    private const int MaxLeases = 4096;

    private readonly Dictionary<string, Promise> _promises = new(StringComparer.Ordinal);

    /// <summary>Whether a holder has renewed or released the lease here. This member is then in the cluster in which the job runs.</summary>
    public bool HasSeenHolder(string name)
    {
        lock (_promises)
        {
            return _promises.GetValueOrDefault(name)?.HasSeenHolder == true;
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
                promise.Record = default;
            }

            // Requests overtake each other, so a renewal may come after its release.
            var isOpen = promise.Record.Holder is null || (promise.Record.Holder == asked.Holder && promise.Record.FencingNumber <= asked.FencingNumber);
            var isGranted = request.Step switch
            {
                LeaseStep.Read => true,
                LeaseStep.Take => isOpen && asked.FencingNumber > promise.HighestFence,
                LeaseStep.Renew => isOpen && promise.Released != (asked.Holder, asked.FencingNumber),
                LeaseStep.Release or LeaseStep.Withdraw => isOpen,
                _ => false,
            };
            if (isGranted && request.Step != LeaseStep.Read)
            {
                promise.Apply(uptime, request);
            }

            return new LeaseAnswer(
                isGranted, promise.HasSeenHolder || uptime >= asked.Duration, uptime >= meetingTime, promise.Record with { FencingNumber = promise.HighestFence });
        }
    }

    private sealed class Promise
    {
        public LeaseRecord Record { get; set; }

        public TimeSpan Since { get; private set; }

        public long HighestFence { get; private set; }

        public bool HasSeenHolder { get; private set; }

        public (string? Holder, long Fence) Released { get; private set; }

        public void Apply(TimeSpan uptime, LeaseRequest request)
        {
            (Record, Since, HighestFence) = (request.Record, uptime, Math.Max(HighestFence, request.Record.FencingNumber));
            HasSeenHolder |= request.Step is LeaseStep.Renew or LeaseStep.Release;
            if (request.Step is LeaseStep.Release or LeaseStep.Withdraw)
            {
                (Released, Record) = ((Record.Holder, Record.FencingNumber), default);
            }
        }
    }
}
