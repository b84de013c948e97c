using System.Threading.Channels;
using RpcNet.Balancing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>A link whose messages travel on one call of rpcnet.Slots/Watch.</summary>
internal sealed class WatchLink(RpcEndpoint server, SlotTicket ticket) : SlotLink(server, ticket)
{
    /// <summary>Each waiting call causes a few messages. A server that leaves this many unread loses the link.</summary>
    private const int MaxUnsent = 262_144;

    private readonly Channel<SlotMessage> _unsent = Channel.CreateBounded<SlotMessage>(MaxUnsent);

    public override void Send(SlotMessage message)
    {
        if (!_unsent.Writer.TryWrite(message))
        {
            Close();
        }
    }

    public override void Close() => _unsent.Writer.TryComplete();

    /// <summary>Passes on the server's messages until the link is closed or lost.</summary>
    public async Task RunAsync(SubchannelPool subchannels, Action<SlotMessage> receive)
    {
        try
        {
            using var lease = subchannels.Use(Server);
            var owner = new SubchannelInvoker(lease.Subchannel);
            var setup = new CallSetup(owner, Deadline: default, Metadata: null, Received: null)
            {
                Slot = new SlotRequest(SlotMode.Run, SlotTickets.None) { ServerId = Ticket.ServerId },
            };
            var messages = lease.Subchannel.InvokeStreaming(SlotTickets.Watch, Ticket.Id, _unsent.Reader.ReadAllAsync(), setup, default);
            await foreach (var message in messages.ConfigureAwait(false))
            {
                if (message.Ticket is null)
                {
                    receive(message.Value);
                }
            }
        }
        catch (Exception e) when (e is RpcFaultException or ObjectDisposedException)
        {
            // The line's calls visit the server again, and learn what's wrong.
        }
        finally
        {
            Close();
        }
    }
}
