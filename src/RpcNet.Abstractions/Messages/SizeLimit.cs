using System.Buffers;

namespace RpcNet.Messages;

/// <summary>Stops the message that this thread writes soon after it's too large, until it's disposed.</summary>
/// <remarks>Buffers check it before they grow, so it doesn't replace a check of the finished message.</remarks>
internal readonly ref struct SizeLimit
{
    /// <summary>The limit once a check has failed. Serializers wrap the exception, and converters may catch it.</summary>
    private const int Passed = -1;

    /// <summary>Serializers ask for the worst case: 9 bytes for each number of an array, although small numbers need 1.</summary>
    private const long HintFactor = 9;

    /// <summary>A serializer may ask for a block of its own size, however small the message is.</summary>
    private const int HarmlessHint = 1 << 20;

    /// <summary>0 without a limit.</summary>
    [ThreadStatic]
    private static int _maxBytes;

    private readonly int _outer;

    public SizeLimit(int maxBytes)
    {
        _outer = _maxBytes;
        _maxBytes = maxBytes;
    }

    /// <summary>Whether the message was stopped.</summary>
    public static bool IsPassed => _maxBytes == Passed;

    /// <param name="written">The bytes of the message that a buffer has.</param>
    /// <param name="sizeHint">The room that the serializer asks for.</param>
    /// <exception cref="ExpansionException">The message is sure to be too large.</exception>
    public static void Check(int written, int sizeHint)
    {
        var maxBytes = _maxBytes;
        if (maxBytes != 0 && (written > maxBytes || sizeHint > (HintFactor * maxBytes) + HarmlessHint))
        {
            _maxBytes = Passed;
            throw new ExpansionException("The message is too large.");
        }
    }

    public void Dispose() => _maxBytes = _outer;
}

/// <summary>A buffer for a message, or for a part that's copied into one. It stops at the <see cref="SizeLimit"/>.</summary>
internal sealed class LimitedBuffer : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _buffer = new();

    public ReadOnlyMemory<byte> WrittenMemory => _buffer.WrittenMemory;

    public ReadOnlySpan<byte> WrittenSpan => _buffer.WrittenSpan;

    public void Advance(int count) => _buffer.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        SizeLimit.Check(_buffer.WrittenCount, sizeHint);
        return _buffer.GetMemory(sizeHint);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
