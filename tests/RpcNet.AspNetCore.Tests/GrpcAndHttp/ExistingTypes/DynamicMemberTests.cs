using System.Buffers;
using RpcNet.Serialization;

#pragma warning disable RPCNET036 // The test sends what this warns of.

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

public sealed class DynamicMemberTests
{
    [Fact]
    public void Member_DeclaredAsDynamic_Arrives()
    {
        var sent = new LooseEntry(5) { Note = "a" };
        var marshaller = LooseEntriesContract.AddMethod.Request;
        var bytes = new ArrayBufferWriter<byte>();

        marshaller.Write(MessagePackRpcSerializer.Default, bytes, sent);

        Assert.Equal(sent, marshaller.Read(MessagePackRpcSerializer.Default, bytes.WrittenMemory));
    }
}

[RpcService("existing.LooseEntries")]
public interface ILooseEntries
{
    Task Add(LooseEntry entry, CancellationToken cancellationToken = default);
}

public sealed record LooseEntry(dynamic Value)
{
    public dynamic? Note { get; set; }
}
