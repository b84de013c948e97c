using Microsoft.Extensions.Hosting;

namespace RpcNet.Compatibility.Tests.Version01.Support;

[RpcService("test.Namer")]
public interface INamer
{
    [RpcMethod(Idempotent = true, Replayable = true)]
    ValueTask<string> GetNameAsync(CancellationToken cancellationToken = default);

    ValueTask<int> MeasureAsync(byte[] data, CancellationToken cancellationToken = default);

    Task FailAsync(CancellationToken cancellationToken = default);
}

public sealed class Namer(IHostEnvironment environment) : INamer
{
    public ValueTask<string> GetNameAsync(CancellationToken cancellationToken) => new(environment.ApplicationName);

    public ValueTask<int> MeasureAsync(byte[] data, CancellationToken cancellationToken) => new(data.Length);

    public Task FailAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("the details");
}
