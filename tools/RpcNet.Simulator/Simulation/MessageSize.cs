using Nerdbank.MessagePack;
using RpcNet.Cluster.Swim;
using static RpcNet.Cluster.Swim.SwimCodec;

namespace RpcNet.Simulator.Simulation;

/// <summary>Counts the bytes of simulated messages, which are never encoded.</summary>
internal static class MessageSize
{
    /// <summary>The bytes that <see cref="Encode(SwimMessage)"/> writes.</summary>
    public static int Measure(SwimMessage message)
    {
        var fields = CountFields(message);
        var size = 2
            + MessagePackWriter.GetEncodedLength((ulong)message.Cluster)
            + MeasureString(message.From.Id.Value)
            + MessagePackWriter.GetEncodedLength(message.From.Generation)
            + MessagePackWriter.GetEncodedLength((ulong)message.Sequence);
        for (var field = 5; field < fields; field++)
        {
            size += MeasureField(message, field);
        }

        return size;
    }

    private static int MeasureField(SwimMessage m, int field) => field switch
    {
        5 => MeasureHeader(m.Updates.Length) + m.Updates.Sum(static u => u.WireSize),
        6 => MeasureAddress(m.ReplyTo),
        7 => m.Target.Id.IsEmpty ? 1 : MeasureString(m.Target.Id.Value),
        8 => MessagePackWriter.GetEncodedLength(m.Target.Generation),
        9 => MeasureAddress(m.TargetAddress),
        10 => m.Text.Length == 0 ? 1 : MeasureString(m.Text),
        11 => MeasureBinary(m.Hashes.Length * sizeof(ulong)),
        12 => MessagePackWriter.GetEncodedLength((ulong)m.BucketCount),
        _ => MeasureHeader(m.Wanted.Length) + m.Wanted.Sum(static b => MessagePackWriter.GetEncodedLength((ulong)b)),
    };

    private static int MeasureBinary(int length) => length + (length < 256 ? 2 : 3);
}
