using RpcNet.Memory;

namespace RpcNet.Framing;

/// <summary>The payload of a frame at the end of a buffer, checked against the peer's limit and compressed.</summary>
/// <param name="Buffer">The buffer. Whatever precedes the payload doesn't belong to it.</param>
/// <param name="Start">Where the payload begins.</param>
/// <param name="Flags">The frame's flags that describe the payload.</param>
internal readonly record struct SerializedMessage(PooledBufferWriter Buffer, int Start, FrameFlags Flags)
{
    public ReadOnlyMemory<byte> Payload => Buffer.WrittenMemory[Start..];

    /// <summary>Takes the buffer's memory without copying it. The caller disposes the result's buffer.</summary>
    public SerializedMessage Detach(MemoryCounter? memory = null) => this with { Buffer = Buffer.Detach(memory) };

    /// <summary>As <see cref="Detach"/>, for a small message whose buffer may be much larger.</summary>
    public SerializedMessage Copy(MemoryCounter memory)
    {
        var copy = new PooledBufferWriter { Memory = memory };
        copy.Write(Payload.Span);
        return new(copy, Start: 0, Flags);
    }
}
