using System.Threading.Channels;
using RpcNet.Queues;

namespace RpcNet.Server.Internal;

/// <summary>Serves rpcnet.Slots, through which clients wait with their tickets.</summary>
/// <param name="findDrain">Returns a token that is cancelled when the server takes no more calls like this one.</param>
internal sealed class SlotService(TicketBook tickets, Func<IncomingCall, CancellationToken> findDrain)
{
    /// <summary>A client that leaves this many messages unread loses its demands.</summary>
    private const int MaxUnread = 16_384;

    public ServerMethod[] CreateMethods() =>
    [
        new StreamingServerMethod<long, SlotMessage, SlotMessage>(
            SlotTickets.Watch, (id, input, context, _) => WatchAsync(id, input, context.Call)),
        new UnaryServerMethod<long, int>(SlotTickets.Drop, (id, _, _) =>
        {
            tickets.Drop(id);
            return new(0);
        }),
    ];

    private static async Task ReceiveAsync(
        SlotQueue queue, ClientDemands demands, IAsyncEnumerable<SlotMessage> input, CancellationToken stop)
    {
        await foreach (var message in input.WithCancellation(stop).ConfigureAwait(false))
        {
            lock (queue.Gate)
            {
                demands.Receive(message);
            }
        }
    }

    private async IAsyncEnumerable<SlotMessage> WatchAsync(long id, IAsyncEnumerable<SlotMessage> input, IncomingCall call)
    {
        if (tickets.Find(id)?.Queue is not { } queue)
        {
            yield break;
        }

        var output = Channel.CreateBounded<SlotMessage>(MaxUnread);
        using var stop = new CancellationTokenSource();
        var serving = ServeAsync(queue, input, output.Writer, call, stop);
        try
        {
            await foreach (var message in output.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                yield return message;
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await serving.ConfigureAwait(false);
        }
    }

    private async Task ServeAsync(
        SlotQueue queue,
        IAsyncEnumerable<SlotMessage> input,
        ChannelWriter<SlotMessage> output,
        IncomingCall call,
        CancellationTokenSource stop)
    {
        var demands = new ClientDemands(queue, tickets, message =>
        {
            if (!output.TryWrite(message))
            {
                _ = stop.CancelAsync();
            }
        });
        var receiving = ReceiveAsync(queue, demands, input, stop.Token);
        await WaitForClientAsync(receiving, call).ConfigureAwait(false);
        lock (queue.Gate)
        {
            demands.Close();
        }

        await stop.CancelAsync().ConfigureAwait(false);
        await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        output.Complete(receiving.Exception?.InnerException);
    }

    /// <summary>Waits for a task, but only while the client can come for a slot. It asks again when it's back.</summary>
    private async Task WaitForClientAsync(Task task, IncomingCall call)
    {
        using var waited = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken, findDrain(call));
        Task any = Task.WhenAny(task, call.CallerStatus?.WhenSilentAsync(waited.Token) ?? task);
        await any.WaitAsync(waited.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await waited.CancelAsync().ConfigureAwait(false);
    }
}
