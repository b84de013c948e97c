using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Diagnostics;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.Framing;

/// <summary>
/// Compresses and decompresses the messages of a connection. A compressed payload consists of the algorithm (1 byte), the length before
/// compression (4 bytes, little endian) and the compressed data.
/// </summary>
internal sealed class PayloadCompression
{
    public const int PrefixBytes = 5;

    /// <summary>2^22 bytes, Brotli's default window. The encoder uses less for smaller payloads.</summary>
    private const int WindowBits = 22;

    /// <summary>The algorithm of <see cref="OmittedNames"/>, which needs no option.</summary>
    private const RpcCompressionAlgorithm Names = (RpcCompressionAlgorithm)3;

    /// <summary>How many times longer a payload can get with its names. It bounds the work that any peer can cause.</summary>
    private const long MaxGrowth = 32;

    private readonly RpcCompressionOptions _options;
    private readonly bool _sends;
    private readonly bool _omitsNames;
    private readonly ILogger _logger;

    /// <summary>Set once the peer's types have turned out to differ, so that payloads aren't read twice.</summary>
    private bool _restoresNames;

    private PayloadCompression(RpcCompressionOptions options, int agreed, ILogger logger)
    {
        _options = options;
        _logger = logger;
        _sends = (agreed & Bit(options.Algorithm)) != 0;
        _omitsNames = agreed == Bit(Names);
    }

    /// <summary>Sends payloads as they are.</summary>
    public static PayloadCompression None { get; } = new(new RpcCompressionOptions(), agreed: 0, NullLogger.Instance);

    /// <summary>The form that most peers accept, for payloads that are written before their peer is known. See <see cref="Append"/>.</summary>
    public static PayloadCompression WithoutNames { get; } = new(new RpcCompressionOptions(), Bit(Names), NullLogger.Instance);

    /// <summary>Creates the compression that both sides support according to their SETTINGS.</summary>
    public static PayloadCompression Negotiate(RpcCompressionOptions options, in PeerSettings peer, ILogger logger) =>
        new(options, peer.Decompresses & GetSetting(options), logger);

    /// <summary>The setting that tells the peer which algorithms this side accepts.</summary>
    public static int GetSetting(RpcCompressionOptions options) =>
        Bit(Names) | (options.Algorithm == RpcCompressionAlgorithm.None ? 0 : Bit(options.Algorithm));

    /// <summary>
    /// Appends a payload in the smallest form that the peer accepts. One over <paramref name="maxBytes"/> must not be sent,
    /// and may be incomplete.
    /// </summary>
    /// <returns>The length before compression, to which limits apply, and the flags for the payload's frame.</returns>
    public (int Length, FrameFlags Flags) Write<T>(
        RpcMarshaller<T> marshaller, IRpcSerializer serializer, PooledBufferWriter buffer, in T value, int maxBytes)
    {
        var start = buffer.Count;
        if (!buffer.TryWrite(marshaller, serializer, value, maxBytes, _omitsNames && UsesOnlyCodecs(marshaller, serializer), out var names))
        {
            return (MessageLimit.Stopped, FrameFlags.None);
        }

        var length = int.CreateSaturating(buffer.Count - start + (names?.SavedBytes ?? 0));
        var flags = length > maxBytes ? FrameFlags.None : names is null ? Compress(buffer, start) : AddTable(buffer, start, length, names);
        return (length, flags);
    }

    /// <summary>Appends a payload that <see cref="WithoutNames"/> has written, in the smallest form that the peer accepts.</summary>
    /// <returns>The flags for the payload's frame.</returns>
    public FrameFlags Append(ReadOnlyMemory<byte> payload, int length, FrameFlags flags, PooledBufferWriter buffer)
    {
        var start = buffer.Count;
        if (flags == FrameFlags.None || _omitsNames)
        {
            buffer.Write(payload.Span);
            return flags == FrameFlags.None ? Compress(buffer, start) : flags;
        }

        Decompress(payload, buffer.GetSpan(length)[..length]);
        buffer.Advance(length);
        return Compress(buffer, start);
    }

    /// <summary>Whether <see cref="Append"/> would only copy a payload with these flags.</summary>
    public bool LeavesUnchanged(FrameFlags flags) => flags == FrameFlags.None ? !_sends : _omitsNames;

    /// <summary>Compresses a payload at the end of <paramref name="buffer"/> in place, if the peer accepts this and it reduces the size.</summary>
    /// <returns>The flags for the payload's frame.</returns>
    public FrameFlags Compress(PooledBufferWriter buffer, int start)
    {
        var length = buffer.Count - start;
        if (!_sends || length < _options.ThresholdBytes)
        {
            return FrameFlags.None;
        }

        var compressed = BufferPool.Rent(length);
        try
        {
            var room = compressed.AsSpan(PrefixBytes, length - PrefixBytes - 1);
            if (!BrotliEncoder.TryCompress(buffer.WrittenSpan[start..], room, out var written, _options.Level, WindowBits))
            {
                return FrameFlags.None;
            }

            compressed[0] = (byte)RpcCompressionAlgorithm.Brotli;
            BinaryPrimitives.WriteInt32LittleEndian(compressed.AsSpan(1), length);
            buffer.Truncate(start);
            buffer.Write(compressed.AsSpan(0, PrefixBytes + written));
            RpcTelemetry.PayloadCompressed(length - (buffer.Count - start), _logger);
            return FrameFlags.Compressed;
        }
        finally
        {
            BufferPool.Return(compressed);
        }
    }

    /// <summary>Reads a payload. Decompresses it first if its frame has the flag.</summary>
    /// <param name="maxBytes">The largest size after decompression.</param>
    /// <param name="limit">This side's limit, for the objects.</param>
    /// <exception cref="RpcSerializationException">The payload can't be read.</exception>
    /// <exception cref="RpcFaultException">ResourceExhausted: the decompressed payload or its objects exceed their limit.</exception>
    public T Read<T>(
        RpcMarshaller<T> marshaller, IRpcSerializer serializer, ReadOnlyMemory<byte> payload, FrameFlags flags, int maxBytes,
        MessageLimit limit)
    {
        if ((flags & FrameFlags.Compressed) == 0)
        {
            return limit.Read(marshaller, serializer, payload);
        }

        var length = CheckPrefix(payload.Span, maxBytes);
        var lacksNames = payload.Span[0] == (byte)Names;
        var isTried = lacksNames && !_restoresNames && UsesOnlyCodecs(marshaller, serializer);
        if (isTried && TryReadByPosition(marshaller, new(payload[PrefixBytes..]), length, limit, out var value))
        {
            return value;
        }

        // Deserialized values don't refer to the input, so the buffer can be returned right after this.
        var decompressed = BufferPool.Rent(length);
        try
        {
            Decompress(payload, decompressed.AsSpan(0, length));
            value = limit.Read(marshaller, serializer, decompressed.AsMemory(0, length));
            _restoresNames |= isTried;
            return value;
        }
        finally
        {
            BufferPool.Return(decompressed);
        }
    }

    /// <summary>Whether a message is known not to refer to its payload. An application's own serializer may avoid the copy.</summary>
    public static bool CopiesPayload<T>(RpcMarshaller<T> marshaller, IRpcSerializer serializer) =>
        typeof(T) == typeof(RpcStreamChunk) || UsesOnlyCodecs(marshaller, serializer);

    private static int Bit(RpcCompressionAlgorithm algorithm) => 1 << (int)algorithm;

    private static bool UsesOnlyCodecs<T>(RpcMarshaller<T> marshaller, IRpcSerializer serializer) =>
        ReferenceEquals(serializer, MessagePackRpcSerializer.Default) && marshaller.HasOnlyValues;

    /// <summary>Puts the prefix and the table before the body. If the result would break a limit, it puts the names back instead.</summary>
    private static FrameFlags AddTable(PooledBufferWriter buffer, int start, int length, OmittedNames names)
    {
        using var payload = new PooledBufferWriter();
        payload.Write([(byte)Names, 0, 0, 0, 0]);
        BinaryPrimitives.WriteInt32LittleEndian(payload.Written[1..], length);
        NameTable.Write(payload, names);
        var size = payload.Count + buffer.Count - start;
        if (size < length && length <= size * MaxGrowth)
        {
            buffer.Write(payload.WrittenSpan);
            var result = buffer.Written[start..];
            result[..^payload.Count].CopyTo(result[payload.Count..]);
            payload.WrittenSpan.CopyTo(result);
            return FrameFlags.Compressed;
        }

        payload.Write(buffer.WrittenSpan[start..]);
        buffer.Truncate(start);
        Decompress(payload.WrittenMemory, buffer.GetSpan(length)[..length]);
        buffer.Advance(length);
        return FrameFlags.None;
    }

    /// <summary>
    /// Succeeds only if a codec with the sender's names has read each object. Any error is left to the reading with names.
    /// </summary>
    private static bool TryReadByPosition<T>(RpcMarshaller<T> marshaller, NameTable table, int length, MessageLimit limit, out T value)
    {
        var outer = OmittedNames.Reading;
        OmittedNames.Reading = table.Names;
        try
        {
            value = limit.Read(marshaller, MessagePackRpcSerializer.Default, table.Body);
            return !table.Names.HasDiffered && table.Body.Length + table.Names.SavedBytes == length;
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory())
        {
            value = default!;
            return false;
        }
        finally
        {
            OmittedNames.Reading = outer;
        }
    }

    private int CheckPrefix(ReadOnlySpan<byte> payload, int maxBytes)
    {
        var lacksNames = payload is [(byte)Names, ..];
        if (!lacksNames && _options.Algorithm == RpcCompressionAlgorithm.None)
        {
            throw new RpcSerializationException("The payload is compressed, but compression isn't enabled on this side.");
        }

        if (payload.Length < PrefixBytes)
        {
            throw new RpcSerializationException($"A compressed payload has {payload.Length} bytes, which is shorter than its prefix.");
        }

        if (!lacksNames && payload[0] != (byte)_options.Algorithm)
        {
            throw new RpcSerializationException($"The payload is compressed with algorithm {payload[0]}, which isn't enabled on this side.");
        }

        var length = BinaryPrimitives.ReadUInt32LittleEndian(payload[1..]);
        maxBytes = lacksNames ? (int)Math.Min(maxBytes, payload.Length * MaxGrowth) : maxBytes;
        return length <= maxBytes
            ? (int)length
            : throw new RpcFaultException(
                RpcStatusCode.ResourceExhausted, $"A message of {length} bytes (compressed: {payload.Length}) exceeds the limit of {maxBytes}.");
    }

    /// <summary>The destination limits the size of the output, so the input can't make it allocate more.</summary>
    private static void Decompress(ReadOnlyMemory<byte> payload, Span<byte> destination)
    {
        var source = payload[PrefixBytes..];
        using var decoder = new BrotliDecoder();
        var isValid = payload.Span[0] == (byte)Names
            ? new NameTable(source).TryRestore(destination)
            : decoder.Decompress(source.Span, destination, out var consumed, out var written) == OperationStatus.Done
                && consumed == source.Length && written == destination.Length;
        if (!isValid)
        {
            throw new RpcSerializationException($"A compressed payload doesn't decompress to the specified {destination.Length} bytes.");
        }
    }
}
