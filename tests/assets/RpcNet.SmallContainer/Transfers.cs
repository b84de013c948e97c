namespace RpcNet.SmallContainer;

[RpcService("transfers")]
public interface ITransfers
{
    ValueTask<MemoryUse> ReportAsync();

    ValueTask<long> PutAsync(byte[] data, Pause pause);

    ValueTask<byte[]> EchoAsync(byte[] data, Pause pause);

    [RpcConcurrencyLimit(2, MaxWaiting = 1000)]
    ValueTask<long> RunJobAsync(byte[] data, Pause pause);

    ValueTask<long> PutItemsAsync(IAsyncEnumerable<byte[]> items, int readFirst, Pause pause);

    ValueTask<long> PutStreamAsync(Stream data, Pause pause);

    ValueTask<byte[]> GetAsync(int bytes, Pause pause);

    IAsyncEnumerable<byte[]> GetItemsAsync(int bytes, int itemBytes, Pause pause);

    ValueTask<Stream> GetStreamAsync(int bytes);
}

public sealed class Transfers : ITransfers
{
    private static readonly byte[] s_file = new byte[2 << 20];

    public static async IAsyncEnumerable<byte[]> CreateItemsAsync(int bytes, int itemBytes, Pause before, Pause after)
    {
        await before.WaitAsync();
        for (var rest = bytes; rest > 0; rest -= itemBytes)
        {
            yield return CreateData(Math.Min(rest, itemBytes));
        }

        await after.WaitAsync();
    }

    /// <summary>Pages that were never written don't count as a process's memory.</summary>
    public static byte[] CreateData(int bytes)
    {
        var data = new byte[bytes];
        data.AsSpan().Fill(1);
        return data;
    }

    public static async Task<long> CountAsync(IAsyncEnumerable<byte[]> items, int readFirst, Pause pause)
    {
        await (readFirst == 0 ? pause : Pause.None).WaitAsync();
        long bytes = 0;
        await foreach (var item in items)
        {
            bytes += item.Length;
            await (--readFirst == 0 ? pause : Pause.None).WaitAsync();
        }

        return bytes;
    }

    public static async Task<long> CountAsync(Stream data, Pause pause)
    {
        await using (data)
        {
            long bytes = await data.ReadAsync(s_file);
            await pause.WaitAsync();
            while (await data.ReadAsync(s_file) is > 0 and var read)
            {
                bytes += read;
            }

            return bytes;
        }
    }

    public ValueTask<MemoryUse> ReportAsync() => new(MemoryReport.Create());

    public async ValueTask<long> PutAsync(byte[] data, Pause pause)
    {
        await pause.WaitAsync();
        return data.Length;
    }

    public async ValueTask<byte[]> EchoAsync(byte[] data, Pause pause)
    {
        await pause.WaitAsync();
        return data;
    }

    public ValueTask<long> RunJobAsync(byte[] data, Pause pause) => PutAsync(data, pause);

    public async ValueTask<long> PutItemsAsync(IAsyncEnumerable<byte[]> items, int readFirst, Pause pause) =>
        await CountAsync(items, readFirst, pause);

    public async ValueTask<long> PutStreamAsync(Stream data, Pause pause) => await CountAsync(data, pause);

    public async ValueTask<byte[]> GetAsync(int bytes, Pause pause)
    {
        await pause.WaitAsync();
        return CreateData(bytes);
    }

    public IAsyncEnumerable<byte[]> GetItemsAsync(int bytes, int itemBytes, Pause pause) =>
        CreateItemsAsync(bytes, itemBytes, pause, Pause.None);

    public ValueTask<Stream> GetStreamAsync(int bytes) => new(new MemoryStream(s_file, 0, bytes));
}
