using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Every kind of call. Each call has an id, so that the test knows whether its handler ran.</summary>
[RpcService("tests.v1.Mirror")]
public interface IMirror
{
    ValueTask<byte[]> ResizeAsync(int id, byte[] data, int size);

    ValueTask FailAsync(int id, byte[] data);

    ValueTask HoldAsync(int id, CancellationToken cancellationToken = default);

    ValueTask<int> UploadAsync(int id, IAsyncEnumerable<byte[]> items);

    IAsyncEnumerable<byte[]> DownloadAsync(int id, int size, int count);

    IAsyncEnumerable<byte[]> EchoAsync(int id, IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken = default);

    Task<Stream> CopyAsync(int id, Stream content);
}

internal sealed class Mirror : IMirror
{
    /// <summary>Compresses to about half.</summary>
    private static readonly byte[] Bytes = new Random(1).GetItems("0123456789abcdef"u8, 1 << 20);

    private readonly ConcurrentDictionary<int, TaskCompletionSource> _started = new();
    private readonly ConcurrentDictionary<int, TaskCompletionSource> _released = new();

    public static byte[] Data(int size) => Bytes[..size];

    public static void Check(byte[] data, int size) => Assert.True(data.AsSpan().SequenceEqual(Bytes.AsSpan(0, size)), "Wrong data.");

    public static async IAsyncEnumerable<byte[]> Items(int size, int count)
    {
        for (var i = 0; i < count; i++)
        {
            yield return Data(size);
            await Task.Yield();
        }
    }

    public Task WhenStarted(int id) => Signal(_started, id).Task;

    public void Release(int id) => Signal(_released, id).TrySetResult();

    public ValueTask<byte[]> ResizeAsync(int id, byte[] data, int size)
    {
        Start(id);
        Check(data, data.Length);
        return new(Data(size));
    }

    public ValueTask FailAsync(int id, byte[] data)
    {
        Start(id);
        throw new RpcFaultException(RpcStatusCode.NotFound, "As requested.", Data(6000));
    }

    public async ValueTask HoldAsync(int id, CancellationToken cancellationToken)
    {
        Start(id);
        await Signal(_released, id).Task.WaitAsync(cancellationToken);
    }

    public async ValueTask<int> UploadAsync(int id, IAsyncEnumerable<byte[]> items)
    {
        Start(id);
        var total = 0;
        await foreach (var item in items)
        {
            Check(item, item.Length);
            total += item.Length;
        }

        return total;
    }

    public IAsyncEnumerable<byte[]> DownloadAsync(int id, int size, int count)
    {
        Start(id);
        new RpcContextAccessor().Context!.ResponseMetadata.Add("kind", "download");
        return Items(size, count);
    }

    public async IAsyncEnumerable<byte[]> EchoAsync(
        int id, IAsyncEnumerable<byte[]> items, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Start(id);
        await foreach (var item in items.WithCancellation(cancellationToken))
        {
            yield return item;
        }
    }

    public Task<Stream> CopyAsync(int id, Stream content)
    {
        Start(id);
        return Task.FromResult(content);
    }

    private static TaskCompletionSource Signal(ConcurrentDictionary<int, TaskCompletionSource> signals, int id) =>
        signals.GetOrAdd(id, static _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    private void Start(int id) => Signal(_started, id).SetResult();
}
