namespace RpcNet.Transports.Liveness;

/// <summary>What is known about the peer of an open connection, from best to worst.</summary>
internal enum PeerState
{
    Alive,

    /// <summary>A keep-alive is missing. New calls still go there, but running calls don't move there.</summary>
    Overdue,

    /// <summary>There's a hint that the process has ended, and no answer yet. New calls go elsewhere.</summary>
    Doubted,

    /// <summary>Nothing has arrived for the idle timeout. Calls that may run twice go elsewhere too.</summary>
    Silent,
}

/// <summary>A <see cref="PeerState"/> that can be awaited. One thread at a time sets it, and any thread can read it.</summary>
internal sealed class PeerStatus
{
    private volatile Phase _phase = new(PeerState.Alive);

    public PeerState State => _phase.State;

    /// <inheritdoc cref="IWatchedConnection.Hops"/>
    public static IReadOnlyList<PeerStatus> HopsOf(ITransportConnection connection) => (connection as IWatchedConnection)?.Hops ?? [];

    /// <summary>Reports the worst state of a way with several hops, and then each change, until it's cancelled.</summary>
    /// <remarks>Reports come one at a time, and never on the thread that has changed the state.</remarks>
    public static async Task FollowAsync(IReadOnlyList<PeerStatus> hops, Action<PeerState> report, CancellationToken stop)
    {
        var reported = PeerState.Alive;
        while (hops.Count > 0 && !stop.IsCancellationRequested)
        {
            var phases = hops.Select(static hop => hop._phase).ToList();
            var worst = phases.Max(static phase => phase.State);
            if (worst != reported)
            {
                reported = worst;
                report(worst);
            }

            Task changed = phases is [var only] ? only.Over.Task : Task.WhenAny(phases.Select(static phase => phase.Over.Task));
            await changed.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Set(PeerState state)
    {
        var before = _phase;
        if (before.State != state)
        {
            _phase = new Phase(state);
            before.Over.SetResult();
        }
    }

    /// <summary>Waits until the peer is silent.</summary>
    public Task WhenSilentAsync(CancellationToken cancellationToken) => WhenAsync(static s => s == PeerState.Silent, cancellationToken);

    /// <summary>Waits until the peer isn't silent.</summary>
    public Task WhenHeardAsync(CancellationToken cancellationToken) => WhenAsync(static s => s != PeerState.Silent, cancellationToken);

    private async Task WhenAsync(Func<PeerState, bool> isAwaited, CancellationToken cancellationToken)
    {
        for (var phase = _phase; !isAwaited(phase.State); phase = _phase)
        {
            await phase.Over.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed record Phase(PeerState State)
    {
        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
