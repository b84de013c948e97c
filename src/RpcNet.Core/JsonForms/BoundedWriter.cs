using System.Buffers;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>Stops a conversion as soon as its output passes a limit. One byte can stand for a long name, in either direction.</summary>
internal sealed class BoundedWriter(IBufferWriter<byte> output, long maxBytes) : IBufferWriter<byte>
{
    private long _count;

    /// <exception cref="ExpansionException">The output has passed the limit.</exception>
    public void Advance(int count)
    {
        _count += count;
        if (_count > maxBytes)
        {
            throw new ExpansionException($"It has more than {maxBytes >> 20} MiB after its conversion.");
        }

        output.Advance(count);
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);
}
