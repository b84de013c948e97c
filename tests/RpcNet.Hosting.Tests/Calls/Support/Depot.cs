namespace RpcNet.Hosting.Tests.Calls.Support;

public enum Transfer { Request, InputItems, InputStream, OutputItems, OutputStream }

[RpcService("depot")]
public interface IDepot
{
    ValueTask<int> PingAsync();

    ValueTask<byte[]> EchoAsync(byte[] data);

    ValueTask<RpcStatusCode> PassOnAsync(byte[] data);

    ValueTask<long> CountAsync(byte[] header, Stream body);

    IAsyncEnumerable<byte[]> EchoItemsAsync(IAsyncEnumerable<byte[]> items);

    ValueTask<bool> PutAsync(byte[] data, CancellationToken cancellationToken);

    ValueTask<bool> PutItemsAsync(IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken);

    ValueTask<bool> PutStreamAsync(Stream data, CancellationToken cancellationToken);

    IAsyncEnumerable<byte[]> GetItemsAsync(CancellationToken cancellationToken);

    ValueTask<Stream> GetStreamAsync(CancellationToken cancellationToken);
}

/// <summary>Transfers whose receiver stalls after its first read, until <see cref="Resume"/>. It then checks the bytes.</summary>
public sealed class Depot : IDepot
{
    public static readonly byte[] Data = new Random(1).GetItems<byte>([1, 2, 3, 4], 3 << 20);

    /// <summary>No window or buffer takes a part of this size in a budget of 2 MiB.</summary>
    private static readonly byte[] Part = Data[..(512 << 10)];

    private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _started;
    private int _stalled;

    public IDepot? Self { get; set; }

    public int Started => _started;

    public int Stalled => _stalled;

    public void Resume() => _resumed.TrySetResult();

    /// <summary>Returns whether the bytes arrived whole.</summary>
    public async Task<bool> TransferAsync(IDepot server, Transfer kind, CancellationToken token = default) => kind switch
    {
        Transfer.Request => await server.PutAsync(Part, token),
        Transfer.InputItems => await server.PutItemsAsync(Split(Part), token),
        Transfer.InputStream => await server.PutStreamAsync(new MemoryStream(Part), token),
        Transfer.OutputItems => await ReadAsync(server.GetItemsAsync(token), Data, token),
        _ => await ReadAsync(await server.GetStreamAsync(token), Data, token),
    };

    /// <summary>
    /// An upload stalls at the first item or part for which this is true. A server that has caught up with its sender
    /// holds no buffer, so a test that needs one must say so.
    /// </summary>
    public Func<bool>? MayStallItems { get; set; }

    public ValueTask<int> PingAsync() => new(1);

    public ValueTask<byte[]> EchoAsync(byte[] data) => new(data);

    public async ValueTask<RpcStatusCode> PassOnAsync(byte[] data)
    {
        await StallAsync(CancellationToken.None);
        var failure = await Record.ExceptionAsync(() => Self!.EchoAsync(data).AsTask());
        return ((RpcFaultException?)failure)?.Status ?? RpcStatusCode.Ok;
    }

    public async ValueTask<long> CountAsync(byte[] header, Stream body) =>
        header.Length + await body.ReadAtLeastAsync(new byte[100], 100, throwOnEndOfStream: false);

    public IAsyncEnumerable<byte[]> EchoItemsAsync(IAsyncEnumerable<byte[]> items) => items;

    public async ValueTask<bool> PutAsync(byte[] data, CancellationToken cancellationToken)
    {
        await Start(this).StallAsync(cancellationToken);
        return data.SequenceEqual(Part);
    }

    public ValueTask<bool> PutItemsAsync(IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken) =>
        ReadAsync(Start(items), Part, cancellationToken, MayStallItems);

    public ValueTask<bool> PutStreamAsync(Stream data, CancellationToken cancellationToken) =>
        ReadAsync(Start(data), Part, cancellationToken, MayStallItems);

    public IAsyncEnumerable<byte[]> GetItemsAsync(CancellationToken cancellationToken) => Start(Split(Data));

    public ValueTask<Stream> GetStreamAsync(CancellationToken cancellationToken) => new(Start(new MemoryStream(Data)));

    private static IAsyncEnumerable<byte[]> Split(byte[] data) => data.Chunk(64 << 10).ToAsyncEnumerable();

    private T Start<T>(T value)
    {
        Interlocked.Increment(ref _started);
        return value;
    }

    private Task StallAsync(CancellationToken token)
    {
        Interlocked.Increment(ref _stalled);
        return _resumed.Task.WaitAsync(token);
    }

    private async ValueTask<bool> ReadAsync(Stream stream, byte[] expected, CancellationToken token, Func<bool>? mayStall = null)
    {
        await using (stream)
        {
            return await ReadAsync(ReadPartsAsync(), expected, token, mayStall);
        }

        async IAsyncEnumerable<byte[]> ReadPartsAsync()
        {
            var buffer = new byte[64 << 10];
            while (await stream.ReadAsync(buffer, token) is > 0 and var read)
            {
                yield return buffer[..read];
            }
        }
    }

    private async ValueTask<bool> ReadAsync(
        IAsyncEnumerable<byte[]> items, byte[] expected, CancellationToken token, Func<bool>? mayStall = null)
    {
        var hasStalled = false;
        var offset = 0;
        var isEqual = true;
        await foreach (var item in items)
        {
            if (!hasStalled)
            {
                hasStalled = mayStall?.Invoke() ?? true;
                await (hasStalled ? StallAsync(token) : Task.Delay(100, token));
            }

            isEqual &= expected.AsSpan(offset).StartsWith(item);
            offset += item.Length;
        }

        return isEqual && offset == expected.Length;
    }
}
