namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The work, as an RpcNet contract.</summary>
[RpcService("benchmark.Echo")]
public interface IEcho
{
    ValueTask<EchoMessage> UnaryAsync(EchoMessage message, CancellationToken cancellationToken = default);

    ValueTask<Order> OrderAsync(Order order, CancellationToken cancellationToken = default);

    ValueTask<KeyedOrder> KeyedOrderAsync(KeyedOrder order, CancellationToken cancellationToken = default);

    ValueTask<long> ComputeAsync(int steps, CancellationToken cancellationToken = default);

    IAsyncEnumerable<EchoMessage> ReceiveAsync(StreamOrder order, CancellationToken cancellationToken = default);

    ValueTask<long> SendAsync(IAsyncEnumerable<EchoMessage> messages, CancellationToken cancellationToken = default);

    IAsyncEnumerable<EchoMessage> ExchangeAsync(IAsyncEnumerable<EchoMessage> messages, CancellationToken cancellationToken = default);
}

/// <summary>A message of any size.</summary>
public sealed record EchoMessage(byte[] Payload);

/// <summary>Asks for messages until the call is cancelled.</summary>
public sealed record StreamOrder(int PayloadBytes, long BytesPerSecond);
