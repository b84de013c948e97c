namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>Has so many bytes, and runs <paramref name="atEnd"/> before it reports its end.</summary>
internal sealed class ScriptedStream(long length, Func<CancellationToken, Task>? atEnd = null) : MemoryStream
{
    private long _taken;

    public long Taken => Interlocked.Read(ref _taken);

    public override bool CanSeek => false;

    public static ScriptedStream Stalling(long length) => new(length, static token => Task.Delay(Timeout.Infinite, token));

    public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
    {
        var count = (int)Math.Min(destination.Length, length - Taken);
        if (count == 0 && atEnd is not null)
        {
            await atEnd(cancellationToken);
        }

        destination.Span[..count].Fill(1);
        Interlocked.Add(ref _taken, count);
        return count;
    }
}
