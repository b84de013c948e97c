using System.Buffers;
using Nerdbank.MessagePack;
using RpcNet.Framing;

namespace RpcNet.Core.Tests.Framing;

public sealed class FrameExtensionTests
{
    public static MatrixTheoryData<long, bool> Timeouts { get; } =
        new([1, ushort.MaxValue, ushort.MaxValue + 1, 30_000_000, int.MaxValue + 1L, uint.MaxValue, uint.MaxValue + 1L], [false, true]);

    [Theory]
    [MemberData(nameof(Timeouts))]
    public void Timeout_OfAnySize_HasTheBytesOfMessagePack(long timeout, bool hasMethod)
    {
        var expected = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(expected);
        writer.WriteMapHeader(hasMethod ? 2 : 1);
        writer.Write(ExtensionKey.TimeoutMicroseconds);
        writer.Write(timeout);
        if (hasMethod)
        {
            writer.Write(ExtensionKey.Method);
            writer.Write("a/b");
        }

        writer.Flush();
        var extension = new FrameExtension { TimeoutMicroseconds = timeout, Method = hasMethod ? "a/b" : null };
        var written = new ArrayBufferWriter<byte>();

        extension.Write(written);

        Assert.Equal(expected.WrittenSpan, written.WrittenSpan);
        Assert.Equal(extension, FrameExtension.Read(expected.WrittenMemory));
    }

    [Theory]
    [InlineData("8101CE000100")]
    [InlineData("8101CE0001000000")]
    [InlineData("8201CE00010000")]
    public void Timeout_WithTooFewOrTooManyBytes_IsRefused(string hex) =>
        Assert.Throws<RpcProtocolException>(() => FrameExtension.Read(Convert.FromHexString(hex)));

    [Fact]
    public void Number_UnderAnUnknownKey_IsNoTimeout() => Assert.True(FrameExtension.Read(Convert.FromHexString("8170CE00010000")).IsEmpty);
}
