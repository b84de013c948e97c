using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using RpcNet.Lifetime;

namespace RpcNet.Cluster.Membership;

/// <summary>The current members and the subscribers to events. There is one publisher and any number of readers.</summary>
internal sealed class EventHub(int bufferSize, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly List<Subscription> _subscriptions = [];
    private volatile View _view = new([]);
    private TaskCompletionSource _changed = NewSignal();
    private bool _closed;

    public ImmutableArray<ClusterMember> Members => _view.Members;

    /// <summary>In a host, the host's watchdog.</summary>
    public StopWatchdog Watchdog { get; set; } = new();

    /// <summary>Replaces the members and passes the events that led to it to all subscribers.</summary>
    public void Publish(ImmutableArray<ClusterMember>? members, IReadOnlyList<ClusterEvent> events)
    {
        TaskCompletionSource? changed = null;
        lock (_lock)
        {
            if (_closed)
            {
                return;
            }

            if (members is { } view)
            {
                _view = new View(view);
                changed = _changed;
                _changed = NewSignal();
            }

            foreach (var subscription in _subscriptions)
            {
                foreach (var e in events)
                {
                    subscription.Add(e);
                }
            }
        }

        changed?.TrySetResult();
    }

    public IAsyncEnumerable<ClusterEvent> SubscribeAsync(CancellationToken cancellationToken) =>
        SubscribeAsync(listsFailed: false, cancellationToken);

    /// <summary>With <paramref name="listsFailed"/>, the events include <see cref="FailedMemberListed"/>.</summary>
    public async IAsyncEnumerable<ClusterEvent> SubscribeAsync(
        bool listsFailed, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var subscription = new Subscription(bufferSize, listsFailed);
        var end = Watchdog.EndOf(cancellationToken);
        lock (_lock)
        {
            if (_closed)
            {
                yield break;
            }

            subscription.Add(new ClusterSnapshot(time.GetUtcNow(), _view.Members));
            _subscriptions.Add(subscription);
        }

        using var ending = end.Register(() => Remove(subscription));
        try
        {
            while (true)
            {
                ClusterEvent? next;
                Task? wait = null;
                bool closed;
                lock (_lock)
                {
                    closed = _closed || end.IsCancellationRequested;
                    if (!subscription.TryTake(out next) && !closed)
                    {
                        if (subscription.Dropped > 0)
                        {
                            next = subscription.Resume(time.GetUtcNow(), _view.Members);
                        }
                        else
                        {
                            wait = subscription.WaitAsync();
                        }
                    }
                }

                if (next is not null)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    yield return next;
                }
                else if (wait is not null)
                {
                    await wait.WaitAsync(cancellationToken).ConfigureAwait(false);
                }
                else
                {
                    yield break;
                }
            }
        }
        finally
        {
            Remove(subscription);
        }
    }

    public async ValueTask<ImmutableArray<ClusterMember>> WaitForAsync(
        Func<ImmutableArray<ClusterMember>, bool> condition,
        CancellationToken cancellationToken)
    {
        var end = Watchdog.EndOf(cancellationToken);
        while (true)
        {
            Task changed;
            ImmutableArray<ClusterMember> members;
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_closed, typeof(ClusterNode));
                changed = _changed.Task;
                members = _view.Members;
            }

            if (condition(members))
            {
                return members;
            }

            await WaitAsync(changed, end, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a task. At <paramref name="end"/>, it throws what the disposal of the node would.</summary>
    public static async Task WaitAsync(Task task, CancellationToken end, CancellationToken cancellationToken)
    {
        try
        {
            await task.WaitAsync(end.CanBeCanceled ? end : cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            throw new ObjectDisposedException(typeof(ClusterNode).FullName, "The host stops, and the wait has no cancellation token.");
        }
    }

    /// <summary>
    /// Ends all subscriptions after their buffered events, and all waits with <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Close()
    {
        lock (_lock)
        {
            _closed = true;
            foreach (var subscription in _subscriptions)
            {
                subscription.Wake();
            }
        }

        _changed.TrySetResult();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Remove(Subscription subscription)
    {
        lock (_lock)
        {
            _subscriptions.Remove(subscription);
            subscription.Wake();
        }
    }

    private sealed record View(ImmutableArray<ClusterMember> Members);

    /// <summary>
    /// A bounded buffer. Once it's full, it drops events until its reader has emptied it. Guarded by the hub's lock.
    /// </summary>
    private sealed class Subscription(int capacity, bool listsFailed)
    {
        private readonly Queue<ClusterEvent> _events = new();
        private TaskCompletionSource? _waiter;

        public long Dropped { get; private set; }

        public void Add(ClusterEvent e)
        {
            if (e is FailedMemberListed && !listsFailed)
            {
                return;
            }

            if (Dropped > 0 || _events.Count >= capacity)
            {
                Dropped++;
            }
            else
            {
                _events.Enqueue(e);
            }

            Wake();
        }

        public bool TryTake(out ClusterEvent? e) => _events.TryDequeue(out e);

        public ClusterEvent Resume(DateTimeOffset now, ImmutableArray<ClusterMember> members)
        {
            var report = new EventsDropped(now, Dropped);
            Dropped = 0;
            _events.Enqueue(new ClusterSnapshot(now, members));
            return report;
        }

        public Task WaitAsync() => (_waiter ??= NewSignal()).Task;

        public void Wake()
        {
            _waiter?.TrySetResult();
            _waiter = null;
        }
    }
}
