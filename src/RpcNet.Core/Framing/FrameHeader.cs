using System.Buffers.Binary;

namespace RpcNet.Framing;

/// <summary>The type of a frame. Frames of unknown types are ignored.</summary>
internal enum FrameType : byte
{
    /// <summary>No content: the frame was withdrawn before it was sent.</summary>
    Padding = 0,
    DefineMethod = 1,
    Request = 2,
    Response = 3,
    Fault = 4,
    Cancel = 5,
    ResponseOnStream = 6,
    Item = 7,
    End = 8,
    Headers = 9,
    Accepted = 10,
    Settings = 0x20,
    GoAway = 0x21,
    Limits = 0x22,
    Health = 0x23,
}

/// <summary>Flags of a frame. Unknown ones are ignored.</summary>
[Flags]
internal enum FrameFlags : byte
{
    None = 0,

    /// <summary>REQUEST on a call stream: the client sends no ITEM or END.</summary>
    EndOfInput = 1,

    /// <summary>FAULT: the handler didn't start, so the client can safely send the call again.</summary>
    NotExecuted = 2,

    /// <summary>REQUEST, RESPONSE, ITEM: the payload is compressed.</summary>
    Compressed = 4,

    /// <summary>REQUEST on a call stream: the client sends its items only after ACCEPTED.</summary>
    AwaitsAcceptance = 8,

    /// <summary>FAULT, with <see cref="NotExecuted"/>: the server has no room for the request now. The client should send it again later.</summary>
    SendLater = 16,

    /// <summary>REQUEST, with the key "slot": the call could run at another server, so it must keep its input until it has a slot.</summary>
    TakesTicket = SendLater,
}

/// <summary>The header of a frame: 16 bytes, little endian.</summary>
/// <param name="Length">The number of bytes after this field: 12 + extension + payload.</param>
/// <param name="Type">The frame's type.</param>
/// <param name="Flags">The frame's flags.</param>
/// <param name="ExtensionLength">The length of the extension, which precedes the payload.</param>
/// <param name="CallId">The id of the call in its lane; 0 on other streams.</param>
/// <param name="Argument">A method id, status or reason, depending on the type.</param>
internal readonly record struct FrameHeader(
    uint Length,
    FrameType Type,
    FrameFlags Flags,
    ushort ExtensionLength,
    uint CallId,
    uint Argument)
{
    public const int Size = 16;
    public const int LengthFieldSize = 4;
    public const int FixedLength = Size - LengthFieldSize;

    public long PayloadLength => (long)Length - FixedLength - ExtensionLength;

    public static FrameHeader Create(
        FrameType type, FrameFlags flags, int extensionLength, int payloadLength, uint callId, uint argument) =>
        new((uint)(FixedLength + extensionLength + payloadLength), type, flags, (ushort)extensionLength, callId, argument);

    public static FrameHeader Read(ReadOnlySpan<byte> source) => new(
        BinaryPrimitives.ReadUInt32LittleEndian(source),
        (FrameType)source[4],
        (FrameFlags)source[5],
        BinaryPrimitives.ReadUInt16LittleEndian(source[6..]),
        BinaryPrimitives.ReadUInt32LittleEndian(source[8..]),
        BinaryPrimitives.ReadUInt32LittleEndian(source[12..]));

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, Length);
        destination[4] = (byte)Type;
        destination[5] = (byte)Flags;
        BinaryPrimitives.WriteUInt16LittleEndian(destination[6..], ExtensionLength);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[8..], CallId);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[12..], Argument);
    }
}
