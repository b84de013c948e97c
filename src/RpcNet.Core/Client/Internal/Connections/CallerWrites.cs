using System.Runtime.CompilerServices;
using static RpcNet.Client.Internal.MessageParts;

namespace RpcNet.Client.Internal;

/// <summary>Where the caller's arguments have got values from filters, and what the caller had there. Not thread-safe.</summary>
internal sealed class CallerWrites
{
    private readonly Dictionary<ArgumentPlace, (object? Own, object? Written)> _made = [];

    public bool IsEmpty => _made.Count == 0;

    /// <summary>Returns the value that the caller had before the writes.</summary>
    public bool TryGetOwn(ArgumentPlace place, out object? own)
    {
        var isWritten = _made.TryGetValue(place, out var made);
        own = made.Own;
        return isWritten;
    }

    /// <summary>Leaves a place alone if the caller has overwritten an earlier write.</summary>
    public void Write(ArgumentPlace place, object? value)
    {
        if (!_made.TryGetValue(place, out var made))
        {
            _made[place] = (place.Read(), value);
            place.Write(value);
        }
        else if (place.Holds(made.Written) && !place.Holds(value))
        {
            _made[place] = (made.Own, value);
            place.Write(value);
        }
    }

    /// <summary>Gives the caller its own values back in all other places.</summary>
    public void UndoExcept(ICollection<ArgumentPlace> kept)
    {
        foreach (var place in _made.Keys.Where(place => !kept.Contains(place)).ToList())
        {
            Write(place, _made[place].Own);
            _made.Remove(place);
        }
    }
}

/// <summary>A member of one of the caller's objects.</summary>
/// <param name="Member">Null for all items of a list. The value is then an array.</param>
internal readonly record struct ArgumentPlace(object Owner, object? Member)
{
    public object? Read() => Member is null ? ReadItems(Owner).ToArray() : MessageParts.Read(Owner, Member);

    public bool Holds(object? value) => Member is null ? AreSame(ReadItems(Owner), (object?[])value!) : IsSame(Read(), value);

    public void Write(object? value)
    {
        if (Member is null)
        {
            WriteItems(Owner, (object?[])value!);
        }
        else
        {
            MessageParts.Write(Owner, Member, value);
        }
    }

    public bool Equals(ArgumentPlace other) => ReferenceEquals(Owner, other.Owner) && Equals(Member, other.Member);

    public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Owner), Member);
}
