namespace RpcNet.SmallContainer;

/// <summary>Calls whose receiver waits before it reads on.</summary>
internal static class Load
{
    public const int TransferBytes = 2 << 20;

    private const int ItemBytes = 64 << 10;
    private const int LargeItemBytes = 1 << 20;
    private static readonly TimeSpan s_lookup = TimeSpan.FromMilliseconds(100);
    private static readonly byte[] s_data = new byte[TransferBytes];
    private static readonly byte[] s_small = new byte[16_000];

    /// <summary>Returns "ok", "refused" (it didn't run), "ended" (ResourceExhausted while it ran), or what else went wrong.</summary>
    public static async Task<string> CallAsync(ITransfers server, string kind, TimeSpan wait)
    {
        try
        {
            var bytes = kind switch
            {
                "put" => await server.PutAsync(s_data, wait),
                "put-small" => await server.PutAsync(s_small, wait) - s_small.Length + TransferBytes,
                "put-items" => await server.PutItemsAsync(CreateItemsAsync(32, ItemBytes, default), readFirst: 1, wait),
                "put-unread" => await server.PutItemsAsync(CreateItemsAsync(32, ItemBytes, default), readFirst: 0, wait),
                "put-large" => await server.PutItemsAsync(CreateItemsAsync(2, LargeItemBytes, default), readFirst: 1, wait),
                "put-stream" => await server.PutStreamAsync(new MemoryStream(s_data), wait),
                "get" => (await server.GetAsync(TransferBytes, s_lookup)).Length,
                "get-items" => await CountAsync(server.GetItemsAsync(32, ItemBytes, s_lookup), readFirst: 1, wait),
                "get-large" => await CountAsync(server.GetItemsAsync(4, LargeItemBytes, default), readFirst: 1, wait) / 2,
                "get-stream" => await CountAsync(await server.GetStreamAsync(TransferBytes), wait),
                "quiet" => await CountAsync(server.GetItemsAsync(1, 1, wait), readFirst: 0, default) * TransferBytes,
                _ => throw new ArgumentException($"There's no kind of call '{kind}'."),
            };
            return bytes == TransferBytes ? "ok" : "WrongLength";
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.ResourceExhausted)
        {
            return e.MayHaveExecuted ? "ended" : "refused";
        }
        catch (RpcFaultException e)
        {
            return e.Status.ToString();
        }
    }

    public static async IAsyncEnumerable<byte[]> CreateItemsAsync(int items, int bytes, TimeSpan wait)
    {
        await Task.Delay(wait);
        for (var i = 0; i < items; i++)
        {
            yield return new byte[bytes];
        }
    }

    public static async Task<long> CountAsync(IAsyncEnumerable<byte[]> items, int readFirst, TimeSpan wait)
    {
        long bytes = 0;
        await foreach (var item in items)
        {
            bytes += item.Length;
            await Task.Delay(--readFirst == 0 ? wait : TimeSpan.Zero);
        }

        return bytes;
    }

    public static async Task<long> CountAsync(Stream data, TimeSpan wait)
    {
        await using (data)
        {
            long bytes = await data.ReadAsync(s_data);
            await Task.Delay(wait);
            while (await data.ReadAsync(s_data) is > 0 and var read)
            {
                bytes += read;
            }

            return bytes;
        }
    }
}
