namespace RpcNet.Cluster.Membership;

/// <summary>
/// A thread for the gossip of one node. Posted work and the continuations of its awaits run there in order. With an engine that
/// completes on the caller's context, gossip therefore never waits for a busy thread pool.
/// </summary>
internal sealed class GossipThread : SynchronizationContext
{
    private readonly object _gate = new();
    private readonly Queue<(SendOrPostCallback Callback, object? State)> _work = new();
    private readonly TimeProvider _time;
    private readonly long _epoch;
    private readonly Action _wake;
    private readonly Action<Exception> _failed;
    private readonly Thread _thread;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private bool _started;
    private bool _stopped;

    /// <param name="name">The thread's name.</param>
    /// <param name="time">A clock that runs at the speed of real time.</param>
    /// <param name="wake">Called on the thread when the time of <see cref="WakeIn"/> has passed.</param>
    /// <param name="failed">Gets the exception of a callback. The thread goes on.</param>
    public GossipThread(string name, TimeProvider time, Action wake, Action<Exception> failed)
    {
        _time = time;
        _epoch = time.GetTimestamp();
        _wake = wake;
        _failed = failed;
        _thread = new Thread(Run) { IsBackground = true, Name = name };
    }

    private TimeSpan Now => _time.GetElapsedTime(_epoch);

    /// <summary>Ends the thread after the work that was posted before. Later work runs on the thread pool.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _stopped = true;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Asks for one wake-up call. A later request replaces this one.</summary>
    public void WakeIn(TimeSpan delay)
    {
        lock (_gate)
        {
            _wakeAt = Now + delay;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Runs this on the thread. The thread pool is only woken for a caller that awaits the result.</summary>
    public Task RunAsync(Func<Task> action)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(
            _ =>
            {
                try
                {
                    _ = action().ContinueWith(
                        done.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
                }
                catch (Exception e)
                {
                    done.SetException(e);
                }
            },
            null);
        return done.Task;
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (_gate)
        {
            if (!_stopped)
            {
                _work.Enqueue((d, state));
                Monitor.Pulse(_gate);
                if (!_started)
                {
                    _started = true;
                    _thread.Start();
                }

                return;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(static work => work.Callback(work.State), (Callback: d, State: state), preferLocal: false);
    }

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("The gossip thread doesn't support synchronous calls.");

    public override SynchronizationContext CreateCopy() => this;

    private void Run()
    {
        SetSynchronizationContext(this);
        while (Take(out var callback, out var state))
        {
            try
            {
                callback(state);
            }
            catch (Exception e)
            {
                _failed(e);
            }
        }
    }

    private bool Take(out SendOrPostCallback callback, out object? state)
    {
        lock (_gate)
        {
            while (true)
            {
                // The timer comes first: a flood of messages must not keep the node from probing others.
                if (Now >= _wakeAt)
                {
                    _wakeAt = TimeSpan.MaxValue;
                    (callback, state) = (static wake => ((Action)wake!)(), _wake);
                    return true;
                }

                if (_work.TryDequeue(out var work))
                {
                    (callback, state) = work;
                    return true;
                }

                if (_stopped)
                {
                    (callback, state) = (static _ => { }, null);
                    return false;
                }

                var left = _wakeAt == TimeSpan.MaxValue ? Timeout.InfiniteTimeSpan : _wakeAt - Now;
                if (left == Timeout.InfiniteTimeSpan)
                {
                    Monitor.Wait(_gate);
                }
                else if (left > TimeSpan.Zero)
                {
                    Monitor.Wait(_gate, TimeSpan.FromMilliseconds(Math.Min(Math.Ceiling(left.TotalMilliseconds), int.MaxValue)));
                }
            }
        }
    }
}
