using System.Reflection;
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
        else if (place.Holds(made.Written))
        {
            place.Replace(made.Written, value);
            _made[place] = (made.Own, value);
        }
    }

    /// <summary>Gives the caller its own values back in all other places.</summary>
    public void UndoExcept(ICollection<ArgumentPlace> kept)
    {
        var undone = _made.Keys.Where(place => !kept.Contains(place));
        foreach (var places in undone.ToLookup(static place => place.Owner, ReferenceEqualityComparer.Instance))
        {
            // An object's fields can belong together, like the case and the value of a protobuf oneof. So all go back, or none.
            var undoesFields = places.Any(place => place.Member is FieldInfo && place.Holds(_made[place].Written));
            foreach (var place in places)
            {
                var (own, written) = _made[place];
                if (undoesFields || place.Holds(written))
                {
                    place.Replace(written, own);
                }

                _made.Remove(place);
            }
        }
    }
}

/// <summary>A member of one of the caller's objects.</summary>
/// <param name="Member">Null for all items of a list. The value is then an array.</param>
internal readonly record struct ArgumentPlace(object Owner, object? Member)
{
    public object? Read() => Member is null ? ReadItems(Owner).ToArray() : MessageParts.Read(Owner, Member);

    /// <summary>A list may have further items, which the caller has added since.</summary>
    public bool Holds(object? value) =>
        Member is null && value is object?[] items ? AreSame(ReadItems(Owner).Take(items.Length), items) : IsSame(Read(), value);

    /// <summary>Replaces a value that the place holds. A list keeps its further items.</summary>
    public void Replace(object? old, object? value) =>
        Write(Member is null ? ((object?[])value!).Concat(ReadItems(Owner).Skip(((object?[])old!).Length)).ToArray() : value);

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
