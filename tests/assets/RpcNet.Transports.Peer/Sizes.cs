using System.Runtime.CompilerServices;

namespace RpcNet.Transports.Peer;

[RpcService("tests.Sizes")]
public interface ISizes
{
    [RpcMethod(Idempotent = true)]
    ValueTask<byte[]> ExchangeAsync(byte[] request, int responseBytes);

    IAsyncEnumerable<byte[]> EchoAsync(IAsyncEnumerable<byte[]> items, CancellationToken cancellationToken = default);
}

public sealed class Sizes : ISizes
{
    public ValueTask<byte[]> ExchangeAsync(byte[] request, int responseBytes) => new(new byte[responseBytes]);

    public async IAsyncEnumerable<byte[]> EchoAsync(
        IAsyncEnumerable<byte[]> items, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var item in items.WithCancellation(cancellationToken))
        {
            yield return item;
        }
    }
}
