using Google.Protobuf;
using Grpc.Core;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The loops of the generated gRPC client, on whichever channel.</summary>
internal abstract class GrpcCaller : LoadClient
{
    public Echo.EchoClient Client { get; protected init; } = null!;

    public override async Task CallAsync(byte[] payload, int worker, Workload workload)
    {
        var message = ToMessage(payload);
        while (await workload.NextCallAsync() is { } started)
        {
            try
            {
                var answer = await Client.UnaryAsync(message);
                Check(answer.Payload.Length, payload.Length);
                workload.Completed(started);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override Task ComputeAsync(int steps, TimeSpan timeout) =>
        Client.ComputeAsync(new Number { Value = steps }, deadline: DateTime.UtcNow + timeout).ResponseAsync;

    public override async Task OrderAsync(Order order, Workload workload)
    {
        var message = OrderMessage.From(order);
        while (await workload.NextCallAsync() is { } due)
        {
            try
            {
                Check((await Client.OrderAsync(message)).Lines.Count, order.Lines.Count);
                workload.Completed(due);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override async Task ReceiveAsync(int payloadBytes, long bytesPerSecond, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        using var call = Client.Receive(
            new GrpcContract.StreamOrder { PayloadBytes = payloadBytes, BytesPerSecond = bytesPerSecond },
            cancellationToken: workload.StopToken);
        try
        {
            while (!workload.Stopped && await call.ResponseStream.MoveNext(CancellationToken.None))
            {
                counter.Items++;
            }
        }
        catch (RpcException) when (workload.Stopped)
        {
            // With many streams some get nothing for longer than the window.
        }
    }

    public override async Task SendAsync(byte[] payload, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        var message = ToMessage(payload);
        using var call = Client.Send();
        var batching = new GrpcBatching(payload.Length);
        while (!workload.Stopped)
        {
            call.RequestStream.WriteOptions = batching.Next();
            await call.RequestStream.WriteAsync(message);
            counter.Items++;
        }

        await call.RequestStream.CompleteAsync();
        await call.ResponseAsync;
    }

    public override async Task ExchangeAsync(byte[] payload, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        var message = ToMessage(payload);
        using var call = Client.Exchange();
        var batching = new GrpcBatching(payload.Length);
        var sending = Task.Run(async () =>
        {
            while (!workload.Stopped)
            {
                call.RequestStream.WriteOptions = batching.Next();
                await call.RequestStream.WriteAsync(message);
            }

            await call.RequestStream.CompleteAsync();
        });
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            counter.Items++;
        }

        await sending;
    }

    protected static Message ToMessage(byte[] payload) => new() { Payload = UnsafeByteOperations.UnsafeWrap(payload) };
}
