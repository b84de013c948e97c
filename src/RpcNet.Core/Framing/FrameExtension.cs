using System.Buffers;
using System.Buffers.Binary;
using Nerdbank.MessagePack;
using RpcNet.Queues;

namespace RpcNet.Framing;

/// <summary>The optional part of a frame: a MessagePack map with integer keys. Unknown keys are ignored.</summary>
internal struct FrameExtension
{
    public long? TimeoutMicroseconds;
    public string? TraceParent;
    public string? TraceState;
    public string? Baggage;
    public RpcMetadata? Metadata;
    public RpcMetadata? Trailers;
    public string? Message;
    public FaultData? Fault;
    public byte? Codec;
    public string? Method;
    public bool IsForwarded;
    public byte[]? User;
    public long Ticket;
    public long[]? Slot;
    public long[]? HeldLimits;
    public uint? Sent;
    public StreamInfo? Stream;
    public StreamRange? Range;
    public long HashedBytes;

    /// <summary>What baggage takes besides its text: the key, and the header of a string of up to 64 KiB.</summary>
    public const int BaggageOverhead = 4;

    /// <summary>100 years. Prevents overflows when the deadline is calculated.</summary>
    private const long MaxTimeoutMicroseconds = 100L * 365 * 24 * 3600 * 1_000_000;

    /// <summary>Most requests have only a timeout and a time, each a key and a uint32. They need no MessagePack reader or writer.</summary>
    private const int NumberBytes = 2 + sizeof(uint);

    public readonly ReadOnlyMemory<byte> Details => Fault?.Details ?? default;

    public readonly bool IsEmpty => Count == 0;

    private readonly int Count =>
        (TimeoutMicroseconds is null ? 0 : 1)
        + (TraceParent is null ? 0 : 1)
        + (TraceState is null ? 0 : 1)
        + (Baggage is null ? 0 : 1)
        + (Metadata is { Count: > 0 } ? 1 : 0)
        + (Trailers is { Count: > 0 } ? 1 : 0)
        + (Message is null ? 0 : 1)
        + (Fault?.Count ?? 0)
        + (Codec is null ? 0 : 1)
        + (Method is null ? 0 : 1)
        + (User is null ? 0 : 1)
        + (Sent is null ? 0 : 1)
        + (Ticket == 0 ? 0 : 1)
        + (Slot is null ? 0 : 1)
        + (HeldLimits is null ? 0 : 1)
        + (Stream is null ? 0 : 1)
        + (Range is null ? 0 : 1)
        + (HashedBytes == 0 ? 0 : 1)
        + (IsForwarded ? 1 : 0);

    public readonly void Write(IBufferWriter<byte> output)
    {
        if (TimeoutMicroseconds is > ushort.MaxValue and <= uint.MaxValue and var timeout && Count == (Sent is null ? 1 : 2))
        {
            var entries = Sent is null ? 1 : 2;
            var span = output.GetSpan(1 + (2 * NumberBytes));
            span[0] = (byte)(MessagePackCode.MinFixMap | entries);
            WriteNumber(span[1..], ExtensionKey.TimeoutMicroseconds, (uint)timeout);
            WriteNumber(span[(1 + NumberBytes)..], ExtensionKey.Sent, Sent ?? 0);
            output.Advance(1 + (entries * NumberBytes));
        }
        else
        {
            WriteMap(output);
        }
    }

    /// <exception cref="RpcProtocolException">The extension is malformed.</exception>
    public static FrameExtension Read(ReadOnlyMemory<byte> bytes)
    {
        const byte Map = MessagePackCode.MinFixMap;
        const byte Number = MessagePackCode.UInt32;
        var span = bytes.Span;
        return span switch
        {
            [] => default,
            [Map | 1, ExtensionKey.TimeoutMicroseconds, Number, _, _, _, _] => new() { TimeoutMicroseconds = ReadNumber(span[1..]) },
            [Map | 2, ExtensionKey.TimeoutMicroseconds, Number, _, _, _, _, ExtensionKey.Sent, Number, _, _, _, _] =>
                new() { TimeoutMicroseconds = ReadNumber(span[1..]), Sent = ReadNumber(span[(1 + NumberBytes)..]) },
            _ => ReadMap(bytes),
        };
    }

    private static uint ReadNumber(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadUInt32BigEndian(entry[2..]);

    private static void WriteNumber(Span<byte> entry, byte key, uint value)
    {
        entry[0] = key;
        entry[1] = MessagePackCode.UInt32;
        BinaryPrimitives.WriteUInt32BigEndian(entry[2..], value);
    }

    private readonly void WriteMap(IBufferWriter<byte> output)
    {
        var writer = new MessagePackWriter(output);
        writer.WriteMapHeader(Count);
        if (TimeoutMicroseconds is { } timeout)
        {
            writer.Write(ExtensionKey.TimeoutMicroseconds);
            writer.Write(timeout);
        }

        WriteText(ref writer, ExtensionKey.TraceParent, TraceParent);
        WriteText(ref writer, ExtensionKey.TraceState, TraceState);
        WriteMetadata(ref writer, ExtensionKey.Metadata, Metadata);
        WriteMetadata(ref writer, ExtensionKey.Trailers, Trailers);
        WriteText(ref writer, ExtensionKey.Message, Message);
        Fault?.Write(ref writer);
        if (Codec is { } codec)
        {
            writer.Write(ExtensionKey.Codec);
            writer.Write(codec);
        }

        WriteText(ref writer, ExtensionKey.Method, Method);
        WriteText(ref writer, ExtensionKey.Baggage, Baggage);
        if (IsForwarded)
        {
            writer.Write(ExtensionKey.Forwarded);
            writer.Write(true);
        }

        if (User is not null)
        {
            writer.Write(ExtensionKey.User);
            writer.Write(User);
        }

        if (Sent is { } sent)
        {
            writer.Write(ExtensionKey.Sent);
            writer.Write(sent);
        }

        if (Ticket != 0)
        {
            writer.Write(ExtensionKey.Ticket);
            writer.Write(Ticket);
        }

        WriteNumbers(ref writer, ExtensionKey.Slot, Slot);
        WriteNumbers(ref writer, ExtensionKey.HeldLimits, HeldLimits);
        if (Stream is not null)
        {
            writer.Write(ExtensionKey.Stream);
            StreamFields.Write(ref writer, Stream);
        }

        if (Range is not null)
        {
            writer.Write(ExtensionKey.Range);
            StreamFields.Write(ref writer, Range);
        }

        if (HashedBytes != 0)
        {
            writer.Write(ExtensionKey.Hashed);
            writer.Write(HashedBytes);
        }

        writer.Flush();
    }

    private static FrameExtension ReadMap(ReadOnlyMemory<byte> bytes)
    {
        var result = default(FrameExtension);
        try
        {
            var reader = new MessagePackReader(bytes);
            var count = reader.ReadMapHeader();
            for (var i = 0; i < count; i++)
            {
                ReadEntry(ref reader, ref result);
            }

            return reader.End ? result : throw new RpcProtocolException("The extension of a frame is longer than its map.");
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or ArgumentException or OverflowException)
        {
            throw new RpcProtocolException($"The extension of a frame is malformed: {e.Message}");
        }
    }

    private static void ReadEntry(ref MessagePackReader reader, ref FrameExtension result)
    {
        switch (reader.ReadInt32())
        {
            case ExtensionKey.TimeoutMicroseconds:
                result.TimeoutMicroseconds = Math.Clamp(reader.ReadInt64(), 0, MaxTimeoutMicroseconds);
                break;
            case ExtensionKey.TraceParent:
                result.TraceParent = reader.ReadString();
                break;
            case ExtensionKey.TraceState:
                result.TraceState = reader.ReadString();
                break;
            case ExtensionKey.Baggage:
                result.Baggage = reader.ReadString();
                break;
            case ExtensionKey.Metadata:
                result.Metadata = ReadMetadata(ref reader);
                break;
            case ExtensionKey.Trailers:
                result.Trailers = ReadMetadata(ref reader);
                break;
            case ExtensionKey.Message:
                result.Message = reader.ReadString();
                break;
            case (ExtensionKey.Details or ExtensionKey.Error or ExtensionKey.Invalid) and var key:
                result.Fault = (result.Fault ?? FaultData.None).Read(key, ref reader);
                break;
            case ExtensionKey.Codec:
                result.Codec = reader.ReadByte();
                break;
            case ExtensionKey.Method:
                result.Method = reader.ReadString();
                break;
            case ExtensionKey.Forwarded:
                result.IsForwarded = reader.ReadBoolean();
                break;
            case ExtensionKey.User:
                result.User = reader.ReadBytes()?.ToArray() ?? [];
                break;
            case ExtensionKey.Sent:
                result.Sent = reader.ReadUInt32();
                break;
            case ExtensionKey.Ticket:
                result.Ticket = reader.ReadInt64();
                break;
            case ExtensionKey.Slot:
                result.Slot = NumberList.Read(ref reader);
                break;
            case ExtensionKey.HeldLimits:
                result.HeldLimits = NumberList.Read(ref reader);
                break;
            case ExtensionKey.Stream:
                result.Stream = StreamFields.ReadInfo(ref reader);
                break;
            case ExtensionKey.Range:
                result.Range = StreamFields.ReadRange(ref reader);
                break;
            case ExtensionKey.Hashed:
                result.HashedBytes = checked((long)reader.ReadUInt64());
                break;
            default:
                reader.Skip(new SerializationContext());
                break;
        }
    }

    private static void WriteText(ref MessagePackWriter writer, int key, string? value)
    {
        if (value is not null)
        {
            writer.Write(key);
            writer.Write(value);
        }
    }

    private static void WriteNumbers(ref MessagePackWriter writer, int key, long[]? numbers)
    {
        if (numbers is not null)
        {
            writer.Write(key);
            NumberList.Write(ref writer, numbers);
        }
    }

    private static void WriteMetadata(ref MessagePackWriter writer, int key, RpcMetadata? metadata)
    {
        if (metadata is not { Count: > 0 })
        {
            return;
        }

        writer.Write(key);
        writer.WriteArrayHeader(metadata.Count * 2);
        foreach (var (name, value) in metadata)
        {
            writer.Write(name);
            if (value.Text is { } text)
            {
                writer.Write(text);
            }
            else
            {
                writer.Write(value.Bytes.Span);
            }
        }
    }

    private static RpcMetadata ReadMetadata(ref MessagePackReader reader)
    {
        var count = reader.ReadArrayHeader();
        if (count % 2 != 0)
        {
            throw new RpcProtocolException("The metadata has a key without a value.");
        }

        var metadata = new RpcMetadata();
        for (var i = 0; i < count; i += 2)
        {
            var key = reader.ReadString() ?? throw new RpcProtocolException("A metadata key is nil.");
            if (key.AsSpan().ContainsAnyInRange('A', 'Z'))
            {
                throw new RpcProtocolException("A metadata key has upper-case letters.");
            }

            if (reader.NextMessagePackType == MessagePackType.Binary)
            {
                metadata.Add(key, reader.ReadBytes()!.Value.ToArray());
            }
            else
            {
                metadata.Add(key, reader.ReadString() ?? throw new RpcProtocolException("A metadata value is nil."));
            }
        }

        return metadata;
    }
}
