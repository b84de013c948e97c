using System.Buffers;
using BenchmarkDotNet.Attributes;
using Google.Protobuf;
using RpcNet.CallBenchmarks.Systems;
using RpcNet.CallBenchmarks.Systems.GrpcContract;
using RpcNet.Serialization;

namespace RpcNet.ComponentBenchmarks.Micro;

/// <summary>Gives the order its codec.</summary>
[RpcService("benchmark.Orders")]
public interface IOrders
{
    ValueTask PlaceAsync(Order order, CancellationToken cancellationToken = default);
}

/// <summary>Writes an order with 500 lines into a buffer that's reused, and reads it.</summary>
public class OrderBenchmarks
{
    private readonly Order _order = Order.WithLines(500);
    private readonly OrderMessage _message = OrderMessage.From(Order.WithLines(500));
    private readonly ArrayBufferWriter<byte> _buffer = new(1 << 16);
    private readonly MessagePackRpcSerializer _withOptions = new(new());

    [Benchmark(Baseline = true)]
    public OrderMessage Protobuf()
    {
        _buffer.ResetWrittenCount();
        _message.WriteTo(_buffer);
        return OrderMessage.Parser.ParseFrom(_buffer.WrittenSpan);
    }

    [Benchmark]
    public Order RpcNet() => WriteAndRead(MessagePackRpcSerializer.Default);

    [Benchmark]
    public Order RpcNetWithOwnOptions() => WriteAndRead(_withOptions);

    private Order WriteAndRead(MessagePackRpcSerializer serializer)
    {
        _buffer.ResetWrittenCount();
        serializer.Serialize(_buffer, _order);
        var payload = _buffer.WrittenMemory;
        return serializer.Deserialize<Order>(ref payload);
    }
}
