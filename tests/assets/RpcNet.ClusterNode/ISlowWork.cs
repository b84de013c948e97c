using System.Runtime.CompilerServices;

namespace RpcNet.ClusterNode;

/// <summary>Calls that can't move to another server.</summary>
[RpcService("tests.SlowWork")]
public interface ISlowWork
{
    /// <summary>Blocks a thread of the pool for 200 ms.</summary>
    ValueTask BlockAsync(CancellationToken cancellationToken = default);

    /// <summary>Ends when the server is told to release its calls.</summary>
    ValueTask HoldAsync(CancellationToken cancellationToken = default);

    /// <summary>Sends large items until the server is told to release its calls.</summary>
    IAsyncEnumerable<byte[]> DownloadAsync(CancellationToken cancellationToken = default);

    /// <summary>Sends each item back.</summary>
    IAsyncEnumerable<byte[]> EchoAsync(IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken = default);
}

internal sealed class SlowWork : ISlowWork
{
    public static TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async IAsyncEnumerable<byte[]> ProduceAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var item = new byte[200_000];
        while (!Released.Task.IsCompleted)
        {
            yield return item;
            await Task.Delay(20, cancellationToken);
        }
    }

    public async ValueTask BlockAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(10, cancellationToken);
        Thread.Sleep(200);
    }

    public async ValueTask HoldAsync(CancellationToken cancellationToken)
    {
        using var registration = cancellationToken.Register(static () => Output.Write("hold cancelled"));
        Output.Write("hold began");
        await Released.Task;
    }

    public IAsyncEnumerable<byte[]> DownloadAsync(CancellationToken cancellationToken) => ProduceAsync(cancellationToken);

    public IAsyncEnumerable<byte[]> EchoAsync(IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken) => items;
}
