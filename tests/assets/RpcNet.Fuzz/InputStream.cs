using RpcNet.Transports;

namespace RpcNet.Fuzz;

/// <summary>Returns an input in pieces, then FIN.</summary>
internal sealed class InputStream(ReadOnlyMemory<byte> input, int chunk) : ITransportStream
{
    private ReadOnlyMemory<byte> _left = input;

    public long Id => 0;

    public bool CanRead => true;

    public bool CanWrite => false;

    public Task WritesClosed => Task.CompletedTask;

    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var size = Math.Min(Math.Min(buffer.Length, _left.Length), chunk);
        _left[..size].CopyTo(buffer);
        _left = _left[size..];
        return new(size);
    }

    public ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, bool endStream, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public void AbortRead(long errorCode)
    {
    }

    public void AbortWrite(long errorCode)
    {
    }

    public ValueTask DisposeAsync() => default;
}
