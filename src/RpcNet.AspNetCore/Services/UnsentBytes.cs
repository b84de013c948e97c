using System.Buffers;
using Microsoft.AspNetCore.Http;
using RpcNet.Framing;

namespace RpcNet.AspNetCore.Services;

/// <summary>
/// The part of a response that the web server doesn't have yet. It grows by segments and frees each one that is sent, so a slow
/// caller holds about what it hasn't read. Not thread-safe.
/// </summary>
internal sealed class UnsentBytes(HttpContext http, RequestMemory memory) : IBufferWriter<byte>, IDisposable
{
    /// <summary>The web server copies all of a write before it blocks, so it gets no more than this at a time.</summary>
    private const int SliceBytes = RequestMemory.ResponseBufferBytes;

    /// <summary>What a quiet stream keeps.</summary>
    private const int IdleBytes = 1024;

    private readonly List<PooledBufferWriter> _full = [];
    private PooledBufferWriter _last = new(IdleBytes) { Memory = memory.Call };
    private long _fullBytes;

    public long Count => _fullBytes + _last.Count;

    public void Advance(int count) => _last.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = (long)_last.Count + Math.Max(1, sizeHint);
        if (_last.Count > 0 && needed > Math.Max(SliceBytes, _last.Capacity))
        {
            var next = new PooledBufferWriter(SliceBytes) { Memory = memory.Call };
            _full.Add(_last);
            _fullBytes += _last.Count;
            _last = next;
        }

        return _last.GetMemory(sizeHint);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Appends all of the bytes, or none if memory runs out.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    /// <summary>Drops all bytes after that many, and frees their memory.</summary>
    public void Truncate(long count)
    {
        while (_fullBytes > count)
        {
            _last.Dispose();
            _last = _full[^1];
            _full.RemoveAt(_full.Count - 1);
            _fullBytes -= _last.Count;
        }

        _last.Truncate((int)(count - _fullBytes));
        if (count == 0)
        {
            Clear();
        }
    }

    /// <summary>Sends the bytes. Without any, it sends the headers.</summary>
    /// <param name="more">Bytes to send after them, without a copy.</param>
    public async ValueTask FlushAsync(ReadOnlyMemory<byte> more, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var isSliced = Count > SliceBytes;
        try
        {
            foreach (var segment in _full)
            {
                await SendAsync(segment.WrittenMemory, cancellationToken).ConfigureAwait(false);
                segment.Dispose();
            }

            if (_last.Count > 0 || more.IsEmpty)
            {
                await SendAsync(_last.WrittenMemory, cancellationToken).ConfigureAwait(false);
            }

            if (!more.IsEmpty)
            {
                await SendAsync(more, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (isSliced || e is OutOfMemoryException)
        {
            // Nothing may follow a part of an event.
            http.Abort();
            throw;
        }
        finally
        {
            Clear();
        }
    }

    public void Dispose()
    {
        Clear();
        _last.Dispose();
    }

    private void Clear()
    {
        _full.ForEach(static segment => segment.Dispose());
        _full.Clear();
        _fullBytes = 0;
        _last.Reset(IdleBytes);
        _last.InitialCapacity = IdleBytes;
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        do
        {
            var slice = bytes[..Math.Min(bytes.Length, SliceBytes)];
            bytes = bytes[slice.Length..];
            var writing = http.Response.BodyWriter.WriteAsync(slice, cancellationToken);
            if (writing.IsCompleted)
            {
                await writing.ConfigureAwait(false);
            }
            else
            {
                await memory.WaitForWriteAsync(writing.AsTask(), slice.Length).ConfigureAwait(false);
            }
        }
        while (!bytes.IsEmpty);
    }
}
