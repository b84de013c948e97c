using System.Buffers;
using Nerdbank.MessagePack;
using RpcNet.Queues;

namespace RpcNet;

/// <summary>The service rpcnet.Slots, and the values that stand in for a ticket. Real tickets are negative.</summary>
internal static class SlotTickets
{
    public const long None = 0;

    /// <summary>On a request: a queue has already let the call in, so a full queue doesn't refuse it.</summary>
    public const long Admitted = 1;

    /// <summary>On a fault: the server can't issue a ticket without the call's arguments.</summary>
    public const long NeedsArguments = 2;

    /// <summary>From the client itself: the arguments are too large to send without an offer.</summary>
    public const long AskFirst = 3;

    /// <summary>The number of servers that a client asks for each waiting call.</summary>
    public const int ServersPerCall = 16;

    public const string Service = "rpcnet.Slots";

    /// <summary>Carries a client's demands and a server's offers, for the queue that has issued the ticket.</summary>
    public static RpcStreamingMethod<long, SlotMessage, SlotMessage> Watch { get; } =
        new(Service, "Watch", RpcMethodKind.Bidirectional, RpcMarshaller.Value<long>(), new Messages(), new Messages());

    /// <summary>Gives up a ticket's place or slot, and returns 0.</summary>
    public static RpcUnaryMethod<long, int> Drop { get; } = new(Service, "Drop", RpcMarshaller.Value<long>(), RpcMarshaller.Value<int>());

    /// <summary>The fault of a call that has got a ticket, but can't wait with it.</summary>
    public static RpcFaultException CreateRefusal() =>
        new(RpcStatusCode.ResourceExhausted, "All slots are in use.") { MayHaveExecuted = false };

    public static RpcFaultException CreateFault(string message, SlotTicket ticket) =>
        new(RpcStatusCode.ResourceExhausted, message)
        {
            MayHaveExecuted = false,
            SlotTicket = ticket.Id,
            SlotTerms = ticket.Terms,
        };

    private sealed class Messages : RpcMarshaller<SlotMessage>
    {
        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in SlotMessage value)
        {
            var numbers = new MessagePackWriter(writer);
            NumberList.Write(ref numbers, value.Write());
            numbers.Flush();
        }

        public override SlotMessage Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
        {
            try
            {
                var numbers = new MessagePackReader(payload);
                return SlotMessage.Read(NumberList.Read(ref numbers));
            }
            catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
            {
                throw new RpcSerializationException("The item isn't a list of integers.", e);
            }
        }

        public override bool Describe(IRpcPayloadVisitor visitor) => RpcMarshaller.Raw.Describe(visitor);
    }
}
