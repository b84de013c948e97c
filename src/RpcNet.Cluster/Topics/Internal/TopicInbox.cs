namespace RpcNet.Cluster.Topics;

/// <summary>What a subscriber hasn't read yet. When it's full, a gap replaces the oldest messages.</summary>
/// <remarks>Any thread may add. There's one reader.</remarks>
/// <param name="logGap">Gets the member and the reason when the inbox has overflowed.</param>
internal sealed class TopicInbox(Action<string, string> logGap)
{
    private readonly Queue<Delivery> _queue = new();
    private readonly Lock _lock = new();
    private TaskCompletionSource? _filled;
    private long _bytes;
    private bool _startsWithGap;
    private bool _endsWithGap;
    private bool _isComplete;

    public void Add(NodeId sender, ReadOnlyMemory<byte> payload) => Add(new Delivery(sender, payload));

    public void AddGap() => Add(default);

    public void Complete()
    {
        lock (_lock)
        {
            _isComplete = true;
            Wake();
        }
    }

    /// <returns>Null after the last one.</returns>
    public async ValueTask<Delivery?> ReadAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task filled;
            lock (_lock)
            {
                if (_startsWithGap)
                {
                    _startsWithGap = false;
                    break;
                }

                if (_queue.TryDequeue(out var next))
                {
                    _bytes -= next.Bytes;
                    return next;
                }

                if (_isComplete)
                {
                    return null;
                }

                filled = (_filled ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await filled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        logGap("any member", "the subscriber reads too slowly");
        return default(Delivery);
    }

    private void Add(Delivery delivery)
    {
        lock (_lock)
        {
            if (delivery.IsGap && _endsWithGap && _queue.Count > 0)
            {
                return;
            }

            _queue.Enqueue(delivery);
            (_endsWithGap, _bytes) = (delivery.IsGap, _bytes + delivery.Bytes);
            while (_bytes > TopicLog.MaxBytes)
            {
                (_startsWithGap, _bytes) = (true, _bytes - _queue.Dequeue().Bytes);
            }

            Wake();
        }
    }

    private void Wake()
    {
        _filled?.SetResult();
        _filled = null;
    }

    /// <summary>A message; the default value is a gap.</summary>
    public readonly record struct Delivery(NodeId Sender, ReadOnlyMemory<byte> Payload)
    {
        public bool IsGap => Sender.IsEmpty;

        public int Bytes => Payload.Length + TopicLog.OverheadBytes;
    }
}
