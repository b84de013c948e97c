using RpcNet.Client.Internal;
using RpcNet.Framing;
using RpcNet.Serialization;

namespace RpcNet.Core.Tests.Memory;

/// <summary>A large request is written from its call's snapshot, and the write can outlast the call.</summary>
public sealed class LentArgumentsTests
{
    private const int Bytes = 777_000;

    private readonly MessageSnapshot<ReadOnlyMemory<byte>> _snapshot = new(isReused: true);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Bytes_WhileOneOfTheWritesIsPending_SurviveTheNextCall(int pending)
    {
        var lent = Take(fill: 1)!.Value;
        var payload = lent.Payload;
        for (var i = 0; i < 2; i++)
        {
            _snapshot.KeepUntil(i == pending ? new TaskCompletionSource().Task : Task.CompletedTask);
        }

        lent.Buffer.Dispose();
        _snapshot.Clear();
        Take(fill: 2);

        Assert.Equal(Bytes, payload.Span.Count((byte)1));
    }

    [Fact]
    public void Bytes_AboveThePeersLimit_AreNotLent() => Assert.Null(Take(fill: 1, maxBytes: Bytes - 1));

    private SerializedMessage? Take(byte fill, int maxBytes = Bytes) => _snapshot
        .Take(RpcMarshaller.Raw, MessagePackRpcSerializer.Default, Enumerable.Repeat(fill, Bytes).ToArray())
        .TryLend(RpcMarshaller.Raw, MessagePackRpcSerializer.Default, PayloadCompression.None, maxBytes);
}
