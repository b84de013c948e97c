using RpcNet.CallBenchmarks.Measuring;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The loops of RpcNet's clients: a deadline on every call, metrics with a listener.</summary>
internal abstract class RpcNetCaller : LoadClient
{
    protected static readonly RpcCallOptions CallOptions = new() { Timeout = TimeSpan.FromSeconds(30) };
    private static readonly RpcCallOptions StreamOptions = new() { Timeout = TimeSpan.FromMinutes(10) };

    private IEcho _calls = null!;
    private IEcho _streams = null!;

    protected RpcNetCaller() => RpcNetLoadServer.ListenToMetrics();

    /// <summary>Whether orders are sent as <see cref="KeyedOrder"/>.</summary>
    public bool UsesKeys { get; init; }

    public override async Task CallAsync(byte[] payload, int worker, Workload workload)
    {
        var message = new EchoMessage(payload);
        while (await workload.NextCallAsync() is { } started)
        {
            try
            {
                var answer = await _calls.UnaryAsync(message);
                Check(answer.Payload.Length, payload.Length);
                workload.Completed(started);
            }
            catch (Exception e)
            {
                workload.Failed(e);
            }
        }
    }

    public override Task ComputeAsync(int steps, TimeSpan timeout) => _calls.WithTimeout(timeout).ComputeAsync(steps).AsTask();

    public override async Task OrderAsync(Order order, Workload workload)
    {
        var keyed = UsesKeys ? KeyedOrder.From(order) : null;
        while (await workload.NextCallAsync() is { } due)
        {
            try
            {
                var lines = keyed is null
                    ? (await _calls.OrderAsync(order)).Lines.Count
                    : (await _calls.KeyedOrderAsync(keyed)).Lines.Count;
                Check(lines, order.Lines.Count);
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
        await foreach (var message in _streams.ReceiveAsync(new StreamOrder(payloadBytes, bytesPerSecond)))
        {
            counter.Items++;
            if (workload.Stopped)
            {
                break;
            }
        }
    }

    public override async Task SendAsync(byte[] payload, int worker, Workload workload) =>
        await _streams.SendAsync(Messages(payload, workload, workload.CounterOf(worker)));

    public override async Task ExchangeAsync(byte[] payload, int worker, Workload workload)
    {
        var counter = workload.CounterOf(worker);
        await foreach (var message in _streams.ExchangeAsync(Messages(payload, workload, counter: null)))
        {
            counter.Items++;
        }
    }

    /// <summary>Sets the client that the loops use.</summary>
    protected void Use(IEcho client) => (_calls, _streams) = (client.WithCallOptions(CallOptions), client.WithCallOptions(StreamOptions));

    private static async IAsyncEnumerable<EchoMessage> Messages(byte[] payload, Workload workload, Workload.StreamCounter? counter)
    {
        var message = new EchoMessage(payload);
        while (!workload.Stopped)
        {
            yield return message;
            if (counter is not null)
            {
                counter.Items++;
            }
        }

        await Task.CompletedTask;
    }
}
