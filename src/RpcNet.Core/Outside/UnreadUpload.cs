using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>
/// Estimates what the web server holds of a streamed request. It holds nothing while a read waits. Otherwise it may have filled
/// its buffer. Only <see cref="End"/> can be called concurrently with another member.
/// </summary>
internal sealed class UnreadUpload
{
    private readonly RequestMemory _request;

    /// <summary>The number of uploads on the connection. In HTTP/2, they share one window.</summary>
    private readonly StrongBox<int> _uploads;
    private readonly long _length;
    private readonly long _bufferBytes;
    private bool _isLarge;
    private long _read;
    private long _counted;

    /// <param name="length">The announced length of the body.</param>
    /// <param name="isLarge">Whether to expect much data. Otherwise the upload counts only when it has brought much data.</param>
    /// <param name="bufferBytes">What the web server reads ahead on the connection.</param>
    public UnreadUpload(RequestMemory request, long? length, bool isLarge, long bufferBytes)
    {
        _bufferBytes = bufferBytes;
        _request = request;
        _length = length ?? long.MaxValue;
        _isLarge = isLarge;
        _uploads = request.Shared.UploadsByConnection.Acquire(request.Connection);
        Interlocked.Increment(ref _uploads.Value);
        OnRead(0);
    }

    public void OnReading() => _request.Call.Set(ref _counted, 0);

    /// <inheritdoc cref="RequestMemory.ThrowIfExhausted"/>
    public void OnRead(int bytes)
    {
        _read += bytes;
        if (!_isLarge && _read > OutsideMemory.SmallBytes)
        {
            _isLarge = true;
            _request.ThrowIfExhausted();
        }

        if (_isLarge)
        {
            var share = _bufferBytes / Math.Max(1, Volatile.Read(ref _uploads.Value));
            _request.Call.Set(ref _counted, Math.Clamp(_length - _read, 0, share));
        }
    }

    public void End()
    {
        Interlocked.Decrement(ref _uploads.Value);
        _request.Shared.UploadsByConnection.Release(_request.Connection);
    }
}
