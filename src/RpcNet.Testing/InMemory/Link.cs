namespace RpcNet.Testing.InMemory;

/// <summary>One direction between two transports: its conditions, whether it's cut, and the messages on it.</summary>
internal sealed class Link(InMemoryNetwork network, InMemoryTransport to)
{
    private readonly List<InMemoryPipe> _pipes = [];
    private readonly List<TaskCompletionSource> _healed = [];
    private volatile LinkConditions? _conditions;
    private volatile bool _cut;

    public InMemoryNetwork Network => network;

    /// <summary>Whether messages are held.</summary>
    public bool IsCut => _cut || !to.IsReading;

    /// <summary>Whether messages don't even reach the receiver's machine.</summary>
    public bool IsPartitioned => _cut;

    /// <summary>Overrides the network's conditions; null uses them.</summary>
    public LinkConditions? Conditions
    {
        get => _conditions;
        set => _conditions = value;
    }

    public bool IsDirect => !IsCut && (_conditions ?? network.Conditions).IsDirect;

    public TimeSpan NextDelay() => network.NextDelay(_conditions ?? network.Conditions);

    public void Add(InMemoryPipe pipe)
    {
        lock (_pipes)
        {
            _pipes.Add(pipe);
        }
    }

    public void Remove(InMemoryPipe pipe)
    {
        lock (_pipes)
        {
            _pipes.Remove(pipe);
        }
    }

    public void Cut() => _cut = true;

    public void Heal()
    {
        _cut = false;
        Release();
    }

    /// <summary>Sends the held messages, unless the link is still cut.</summary>
    public void Release()
    {
        InMemoryPipe[] held;
        TaskCompletionSource[] waiting;
        lock (_pipes)
        {
            if (IsCut)
            {
                return;
            }

            held = [.. _pipes];
            waiting = [.. _healed];
            _healed.Clear();
        }

        foreach (var pipe in held)
        {
            pipe.Retransmit();
        }

        foreach (var healed in waiting)
        {
            network.Resume(healed.SetResult);
        }
    }

    /// <summary>Delays one flight of a handshake.</summary>
    public async ValueTask DelayFlightAsync(CancellationToken cancellationToken)
    {
        do
        {
            await WaitUntilHealedAsync(cancellationToken).ConfigureAwait(false);
            if (IsDirect)
            {
                return;
            }

            network.MessageSent();
            try
            {
                await Task.Delay(NextDelay(), network.Time, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                network.MessageArrived();
            }
        }
        while (IsCut);
    }

    private async ValueTask WaitUntilHealedAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            TaskCompletionSource healed;
            lock (_pipes)
            {
                if (!IsCut)
                {
                    return;
                }

                healed = new TaskCompletionSource();
                _healed.Add(healed);
            }

            try
            {
                await healed.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                lock (_pipes)
                {
                    _healed.Remove(healed);
                }
            }
        }
    }
}
