using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Lets codecs call the converters of Nerdbank.MessagePack in the middle of a message.</summary>
internal sealed class MessageLibrary(MessagePackSerializer serializer)
{
    /// <summary>Converters need a context that a serializer has started. It holds nothing of the call, so one serves all later calls.</summary>
    public SerializationContext Start()
    {
        var probe = new Probe();
        serializer.Serialize(probe, MessageShapes.WithConverter<Probe>(typeof(Probe)));
        return probe.Context;
    }

    private sealed class Probe : MessagePackConverter<Probe>
    {
        public SerializationContext Context { get; private set; }

        public override void Write(ref MessagePackWriter writer, in Probe? value, SerializationContext context)
        {
            value!.Context = context;
            writer.WriteNil();
        }

        public override Probe? Read(ref MessagePackReader reader, SerializationContext context)
        {
            reader.ReadNil();
            return null;
        }
    }
}
