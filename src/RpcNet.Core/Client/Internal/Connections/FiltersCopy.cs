namespace RpcNet.Client.Internal;

/// <summary>
/// The copy of a call's arguments that its filters get. The caller's object gets all of their changes or none, and never affects
/// what is sent. Thread-safe.
/// </summary>
internal sealed class FiltersCopy<T>
{
    private readonly Lock _gate = new();
    private readonly MessageSnapshot<T> _arguments;

    /// <summary>The copy as it was at the last write.</summary>
    private MessageSnapshot<T> _written;

    /// <summary>Null once the caller's object no longer follows the copy.</summary>
    private ArgumentLink? _link;

    /// <summary>The changes that the caller's object has got; null for none.</summary>
    private ArgumentChanges? _changes;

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
            catch (Exception e) when (IsFromCallersObject(e))
            {
                // The caller is changing a collection, so it has moved on from these arguments.
            }
        }
    }

    /// <summary>Starts from the caller's own values each time. So a filter that restores its copy also restores the caller's object.</summary>
    private bool TryWrite(ArgumentLink link, MessageSnapshot<T> current)
    {
        var earlier = _changes;
        _changes = null;
        if (earlier?.Undo() == false || current.HasFailed)
        {
            return false;
        }

        if (current.HasBytesOf(_arguments))
        {
            return true;
        }

        // Changes that the caller has already had stay, whatever else it has changed since.
        var changes = new ArgumentChanges(checksCaller: earlier is null);
        var draft = _arguments.ReadCopy();
        if (!changes.TryCollect(link, draft) || current.TakeIfChanged(draft) is not null)
        {
            return false;
        }

        changes.Apply();
        _changes = changes;
        return true;
    }

    private static bool IsFromCallersObject(Exception e) => e is ArgumentException or InvalidOperationException or IndexOutOfRangeException;
}
