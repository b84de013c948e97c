namespace RpcNet.Client.Internal;

/// <summary>
/// The copy of a call's arguments that its filters get. The caller's object gets all of their changes or none.
/// Thread-safe.
/// </summary>
internal sealed class FiltersCopy<T>
{
    private readonly Lock _gate = new();
    private readonly CallerWrites _writes = new();
    private readonly MessageSnapshot<T> _arguments;

    /// <summary>The copy as it was at the last write.</summary>
    private MessageSnapshot<T> _written;

    /// <summary>Null once the caller's object no longer follows the copy.</summary>
    private ArgumentLink? _link;

    public FiltersCopy(MessageSnapshot<T> arguments, T original)
    {
        _arguments = arguments;
        _written = arguments;
        Value = arguments.ReadCopy();
        try
        {
            // If the added members change the bytes, they do travel, and the caller is already reusing its object.
            if (ArgumentLink.AddMissingMembers(Value, original) && arguments.TakeIfChanged(Value) is not null)
            {
                Value = arguments.ReadCopy();
                return;
            }

            _link = ArgumentLink.Create(Value, original);
        }
        catch (Exception e) when (IsFromCallersObject(e))
        {
            Value = arguments.ReadCopy();
        }
    }

    public T Value { get; }

    /// <param name="current">A snapshot of <see cref="Value"/> that has just been taken; null to take one.</param>
    public void WriteBack(MessageSnapshot<T>? current)
    {
        lock (_gate)
        {
            if (_link is not { } link)
            {
                return;
            }

            current ??= _written.TakeIfChanged(Value);
            if (current is null || current.HasBytesOf(_written))
            {
                return;
            }

            _written = current;
            _link = null;
            try
            {
                _link = TryWrite(link, current) ? link : null;
            }
            catch (Exception e) when (IsFromCallersObject(e) || e.IsOutOfMemory())
            {
                // The caller is changing a collection, or one is too long. The call itself can go on.
            }
        }
    }

    private bool TryWrite(ArgumentLink link, MessageSnapshot<T> current)
    {
        if (current.HasBytesOf(_arguments))
        {
            _writes.UndoExcept([]);
            return true;
        }

        var changes = new ArgumentChanges(_writes);
        var draft = _arguments.ReadCopy();
        var isComplete = changes.TryCollect(link, draft) && !current.HasFailed && current.TakeIfChanged(draft) is null;
        _writes.UndoExcept(changes.Writes.Keys);
        if (!isComplete)
        {
            return false;
        }

        foreach (var (place, value) in changes.Writes)
        {
            _writes.Write(place, value);
        }

        return true;
    }

    private static bool IsFromCallersObject(Exception e) => e is ArgumentException or InvalidOperationException or IndexOutOfRangeException;
}
