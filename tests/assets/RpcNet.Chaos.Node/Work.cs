namespace RpcNet.Chaos.Node;

[RpcService("chaos.v1.Work")]
internal interface IWork
{
    [RpcMethod(Idempotent = true)]
    Task<int> ReadAsync(int call);

    /// <summary>Returns the document after a delay.</summary>
    Task<byte[]> WriteAsync(int call, byte[] document, int milliseconds, CancellationToken cancellationToken = default);

    IAsyncEnumerable<byte[]> DownloadAsync(int call);

    Task UploadAsync(int call, IAsyncEnumerable<byte[]> items);

    IAsyncEnumerable<byte[]> EchoAsync(int call, IAsyncEnumerable<byte[]> items);
}

/// <summary>Prints each run of a method that isn't idempotent. The test keeps these lines if it kills the process.</summary>
internal sealed class Work : IWork
{
    public Task<int> ReadAsync(int call) => Task.FromResult(call);

    public async Task<byte[]> WriteAsync(int call, byte[] document, int milliseconds, CancellationToken cancellationToken)
    {
        using var run = new Run(call);
        await Task.Delay(milliseconds, cancellationToken);
        return document;
    }

    public IAsyncEnumerable<byte[]> DownloadAsync(int call) => Send(call, Items.CreateStream(call));

    public async Task UploadAsync(int call, IAsyncEnumerable<byte[]> items)
    {
        using var run = new Run(call);
        await Items.CheckStream(call, items).CountAsync();
    }

    public IAsyncEnumerable<byte[]> EchoAsync(int call, IAsyncEnumerable<byte[]> items) =>
        Send(call, Items.CheckStream(call, items));

    private static async IAsyncEnumerable<byte[]> Send(int call, IAsyncEnumerable<byte[]> items)
    {
        using var run = new Run(call);
        await foreach (var item in items)
        {
            yield return item;
        }
    }

    private sealed class Run : IDisposable
    {
        private readonly int _call;

        public Run(int call)
        {
            _call = call;
            Console.WriteLine($"began {call}");
        }

        public void Dispose() => Console.WriteLine($"ended {_call}");
    }
}
