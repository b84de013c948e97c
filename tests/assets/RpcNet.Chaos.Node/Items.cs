namespace RpcNet.Chaos.Node;

/// <summary>Messages whose bytes follow from their call and position, so that the receiver can check them.</summary>
internal static class Items
{
    private const int StreamLength = 60;
    private const int ItemBytes = 2000;
    private static readonly TimeSpan ItemInterval = TimeSpan.FromMilliseconds(30);

    public static byte[] Create(int call, int position, int length)
    {
        var bytes = new byte[length];
        new Random((call * StreamLength) + position).NextBytes(bytes);
        return bytes;
    }

    public static void Check(int call, int position, int length, byte[] item)
    {
        if (!item.SequenceEqual(Create(call, position, length)))
        {
            Console.WriteLine($"wrong {call}: item {position} isn't the one that was sent");
        }
    }

    public static async IAsyncEnumerable<byte[]> CreateStream(int call)
    {
        for (var position = 0; position < StreamLength; position++)
        {
            await Task.Delay(ItemInterval);
            yield return Create(call, position, ItemBytes);
        }
    }

    /// <summary>Passes a stream on. A stream may fail midway, but must not end there.</summary>
    public static async IAsyncEnumerable<byte[]> CheckStream(int call, IAsyncEnumerable<byte[]> items)
    {
        var position = 0;
        await foreach (var item in items)
        {
            Check(call, position++, ItemBytes, item);
            yield return item;
        }

        if (position != StreamLength)
        {
            Console.WriteLine($"wrong {call}: the stream ended after {position} of {StreamLength} items");
        }
    }
}
