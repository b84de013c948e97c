using System.Buffers;
using PolyType;
using RpcNet.Serialization;

namespace RpcNet.Aot.Sample;

/// <summary>No contract uses it, so it has no codec.</summary>
[GenerateShape]
internal sealed partial record Memo(string Text, List<short> Marks)
{
    public static Memo Copy(Memo memo)
    {
        var buffer = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(buffer, memo);
        var bytes = buffer.WrittenMemory;
        return MessagePackRpcSerializer.Default.Deserialize<Memo>(ref bytes);
    }
}
