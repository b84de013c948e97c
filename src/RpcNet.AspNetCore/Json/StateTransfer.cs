using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// Changes a request's values until RpcNet's receiver builds the same object from them as System.Text.Json. All others stay as they
/// are, because the receiver runs the setter of each member that it gets, and a request may have left members out.
/// </summary>
/// <param name="receiver">The type's codec; null if it has only a shape.</param>
/// <param name="members">The members of the object's form.</param>
/// <param name="access">Their values.</param>
/// <param name="unsharedParameters">The members, by their names in C#, that only one of the two passes to a constructor.</param>
internal sealed class StateTransfer(IObjectCodec? receiver, JsonMember[] members, MemberValue[] access, HashSet<string> unsharedParameters)
{
    /// <param name="built">The object of System.Text.Json.</param>
    /// <param name="given">The values that its constructor and setters got.</param>
    /// <param name="values">Where each member's value is; empty if the request hasn't given it.</param>
    /// <param name="payload">The conversion.</param>
    public void Write(object built, object?[] given, scoped Span<Range> values, PayloadWriter payload)
    {
        var open = Enumerable.Range(0, members.Length).Where(i => access[i].CanGet && !Keeps(built, i, given[i])).ToList();
        var wrong = open.FindAll(i => receiver is null || unsharedParameters.Contains(members[i].CodeName));
        var replacedBytes = 0;
        do
        {
            foreach (var i in wrong)
            {
                WriteMember(i, built, ref values[i], payload, ref replacedBytes);
                open.Remove(i);
            }

            // A setter may derive another member from its new value.
            var received = open.Count == 0 ? built : Receive(values, payload);
            wrong = open.FindAll(i => !IsSame(access[i], built, received, payload.MaxBytes));
        }
        while (wrong.Count > 0);
    }

    private static bool IsSame(MemberValue member, object built, object received, long maxBytes)
    {
        var (first, second) = (member.Get(built), member.Get(received));
        if (first is string)
        {
            return first.Equals(second);
        }

        if (RuntimeHelpers.Equals(first, second))
        {
            return true;
        }

        using var both = new PooledBufferWriter();
        member.Write(new BoundedWriter(both, maxBytes), first);
        var middle = both.Count;
        member.Write(new BoundedWriter(both, maxBytes), second);
        return both.WrittenSpan[..middle].SequenceEqual(both.WrittenSpan[middle..]);
    }

    /// <summary>Whether a member holds the very value of the request, and no code that the receiver skips has changed its content.</summary>
    private bool Keeps(object built, int index, object? given) =>
        given is not null
        && built is not IJsonOnDeserialized
        && !unsharedParameters.Contains(members[index].CodeName)
        && RuntimeHelpers.Equals(given, access[index].Get(built));

    private void WriteMember(int index, object built, ref Range place, PayloadWriter payload, ref int replacedBytes)
    {
        // The receiver would refuse the null of a member that nobody has set yet, such as an entity's navigation.
        var value = access[index].Get(built);
        if (value is not null || !place.Equals(default) || !access[index].IsNotNull)
        {
            var start = payload.Buffer.Count;
            replacedBytes += place.GetOffsetAndLength(start).Length;
            access[index].Write(new BoundedWriter(payload.Buffer, payload.MaxBytes - start + replacedBytes), value);
            place = start..payload.Buffer.Count;
        }
    }

    /// <summary>Returns the object that the receiver would build now.</summary>
    private object Receive(scoped Span<Range> values, PayloadWriter payload)
    {
        var (entries, count) = (new ArrayBufferWriter<byte>(), 0);
        for (var i = 0; i < members.Length; i++)
        {
            var value = values[i].Equals(default) ? members[i].Substitute : payload.Buffer.WrittenMemory.Span[values[i]];
            if (!value.IsEmpty)
            {
                entries.Write(members[i].PackedName);
                entries.Write(value);
                count++;
            }
        }

        byte[] map = [MessagePackCode.Map16, (byte)(count >> 8), (byte)count, .. entries.WrittenSpan];
        using var limit = new AllocationLimit(payload.MaxObjectBytes);
        return receiver!.ReadObject(map);
    }
}
