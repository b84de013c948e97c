using System.Buffers;
using System.Buffers.Binary;
using RpcNet.Cluster.Links;

namespace RpcNet.Cluster.Topics;

/// <summary>A message on its way to another member.</summary>
/// <remarks>A frame has the number and the payload. If the receiver asked for ages, the number is negated and the age follows.</remarks>
/// <param name="Number">The message's position in the publisher's <see cref="TopicLog"/>.</param>
/// <param name="Age">How long the message has waited at its publisher; zero if the frame doesn't say.</param>
/// <param name="Payload">The serialized message.</param>
internal readonly record struct TopicFrame(long Number, TimeSpan Age, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The number that stands for lost messages.</summary>
    private const long Gap = 0;

    public static void WriteGap(IBufferWriter<byte> frames) => Write(frames, [Gap], []);

    public static void Write(IBufferWriter<byte> frames, long number, TimeSpan? age, ReadOnlySpan<byte> payload)
    {
        if (age is null)
        {
            Write(frames, [number], payload);
        }
        else
        {
            Write(frames, [-number, age.Value.Ticks], payload);
        }
    }

    /// <returns>Null if the frame stands for lost messages, or is too short.</returns>
    public static TopicFrame? Read(byte[] frame)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(frame, out var number) || number == Gap)
        {
            return null;
        }

        var rest = frame.AsMemory(sizeof(long));
        if (number > 0)
        {
            return new TopicFrame(number, TimeSpan.Zero, rest);
        }

        if (!BinaryPrimitives.TryReadInt64LittleEndian(rest.Span, out var age))
        {
            return null;
        }

        return new TopicFrame(-number, TimeSpan.FromTicks(age), rest[sizeof(long)..]);
    }

    private static void Write(IBufferWriter<byte> frames, ReadOnlySpan<long> fields, ReadOnlySpan<byte> payload)
    {
        BinaryPrimitives.WriteInt32LittleEndian(frames.GetSpan(Link.HeaderBytes), (fields.Length * sizeof(long)) + payload.Length);
        frames.Advance(Link.HeaderBytes);
        foreach (var field in fields)
        {
            BinaryPrimitives.WriteInt64LittleEndian(frames.GetSpan(sizeof(long)), field);
            frames.Advance(sizeof(long));
        }

        frames.Write(payload);
    }
}
