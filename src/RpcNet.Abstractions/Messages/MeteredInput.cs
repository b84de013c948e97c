using System.Buffers;
using System.Runtime.InteropServices;

namespace RpcNet.Messages;

/// <summary>Hands bytes to another library's reader in small pieces, and checks the <see cref="AllocationLimit"/> before each.</summary>
/// <remarks>Those readers have no hook for the objects that they create, but they have to come back for more input.</remarks>
internal static class MeteredInput
{
    /// <summary>A reader can pass the limit by the objects of one piece. Smaller pieces would slow it down.</summary>
    public const int PieceBytes = 1024;

    /// <exception cref="ExpansionException">The limit has been passed already.</exception>
    public static ReadOnlySequence<byte> CreateSequence(ReadOnlyMemory<byte> bytes)
    {
        AllocationLimit.Check();
        if (bytes.Length <= PieceBytes || !AllocationLimit.IsSet)
        {
            return new(bytes);
        }

        var metered = new MeteredMemory(MemoryMarshal.AsMemory(bytes)).Memory;
        var first = new Piece(metered, start: 0);
        var last = first;
        for (var start = PieceBytes; start < bytes.Length; start += PieceBytes)
        {
            last = last.Append(new Piece(metered, start));
        }

        return new(first, 0, last, last.Memory.Length);
    }

    /// <summary>For readers that take no sequence. They choose the size of the pieces.</summary>
    public static Stream CreateStream(byte[] bytes) => new MeteredStream(bytes);

    private sealed class Piece : ReadOnlySequenceSegment<byte>
    {
        public Piece(ReadOnlyMemory<byte> whole, int start)
        {
            Memory = whole.Slice(start, Math.Min(PieceBytes, whole.Length - start));
            RunningIndex = start;
        }

        public Piece Append(Piece next)
        {
            Next = next;
            return next;
        }
    }

    private sealed class MeteredMemory(Memory<byte> bytes) : MemoryManager<byte>
    {
        public override Span<byte> GetSpan()
        {
            AllocationLimit.Check();
            return bytes.Span;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => bytes[elementIndex..].Pin();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }
    }

    /// <summary>In a derived class, MemoryStream reads into a span through this method too.</summary>
    private sealed class MeteredStream(byte[] bytes) : MemoryStream(bytes, writable: false)
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            AllocationLimit.Check();
            return base.Read(buffer, offset, count);
        }
    }
}
