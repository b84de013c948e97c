namespace RpcNet.SmallContainer;

[RpcService("transfers")]
public interface ITransfers
{
    ValueTask<string> ReportAsync();

    ValueTask<long> PutAsync(byte[] data, TimeSpan wait);

    ValueTask<long> PutItemsAsync(IAsyncEnumerable<byte[]> items, int readFirst, TimeSpan wait);

    ValueTask<long> PutStreamAsync(Stream data, TimeSpan wait);

    ValueTask<byte[]> GetAsync(int bytes, TimeSpan wait);

    IAsyncEnumerable<byte[]> GetItemsAsync(int items, int bytes, TimeSpan wait);

    ValueTask<Stream> GetStreamAsync(int bytes);
}

public sealed class Transfers : ITransfers
{
    private static readonly byte[] s_file = new byte[Load.TransferBytes];

    public ValueTask<string> ReportAsync() => new(MemoryReport.Create());

    public async ValueTask<long> PutAsync(byte[] data, TimeSpan wait)
    {
        await Task.Delay(wait);
        return data.Length;
    }

    public async ValueTask<long> PutItemsAsync(IAsyncEnumerable<byte[]> items, int readFirst, TimeSpan wait)
    {
        await Task.Delay(readFirst == 0 ? wait : TimeSpan.Zero);
        return await Load.CountAsync(items, readFirst, wait);
    }

    public async ValueTask<long> PutStreamAsync(Stream data, TimeSpan wait) => await Load.CountAsync(data, wait);

    public async ValueTask<byte[]> GetAsync(int bytes, TimeSpan wait)
    {
        await Task.Delay(wait);
        return new byte[bytes];
    }

    public IAsyncEnumerable<byte[]> GetItemsAsync(int items, int bytes, TimeSpan wait) => Load.CreateItemsAsync(items, bytes, wait);

    public ValueTask<Stream> GetStreamAsync(int bytes) => new(new MemoryStream(s_file, 0, bytes));
}
