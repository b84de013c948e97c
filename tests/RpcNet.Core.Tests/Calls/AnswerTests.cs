using System.Runtime.ExceptionServices;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Calls;

public sealed class AnswerTests
{
    /// <summary>A throw costs about as much as the rest of a small call.</summary>
    [Fact]
    public async Task Fault_OfAUnaryCall_IsThrownOnlyWhereATaskIsRead()
    {
        await using var fixture = await RpcFixture.StartAsync();
        await fixture.Client.TouchAsync();
        var (message, throws) = ($"{Guid.NewGuid()}", 0);
        AppDomain.CurrentDomain.FirstChanceException += Count;
        try
        {
            await fixture.Client.FailAsync((int)RpcStatusCode.NotFound, message, []);
        }
        catch (RpcFaultException fault)
        {
            Assert.Equal(typeof(RpcProtocol).Assembly.GetName().Name, fault.Source);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Count;
        }

        // By the handler, and for the tasks of the attempt, of the call and of the contract's method.
        Assert.Equal(4, throws);

        void Count(object? sender, FirstChanceExceptionEventArgs e) =>
            Interlocked.Add(ref throws, e.Exception is RpcFaultException && e.Exception.Message == message ? 1 : 0);
    }

    /// <summary>An answer's header is written in front of its bytes if it fits there, which one with trailers doesn't.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 1)]
    [InlineData(0, 200)]
    [InlineData(20_000, 0)]
    [InlineData(20_000, 1)]
    [InlineData(20_000, 200)]
    public async Task Answer_AroundEachSizeThatChangesHowItIsSent_ArrivesWhole(int requestBytes, int trailerLength)
    {
        var trailer = new string('t', trailerLength);
        var filter = new RpcInlineFilter((context, next) =>
        {
            if (trailerLength > 0)
            {
                context.Trailers.Add("t", trailer);
            }

            return next(context);
        });
        await using var fixture = await RpcFixture.StartAsync(new() { Filters = [filter] });
        foreach (var size in new[] { 4 << 10, 16 << 10, 64 << 10 }.SelectMany(static limit => Enumerable.Range(limit - 64, 66)))
        {
            var received = "";
            var client = fixture.Client.WithCallOptions(new RpcCallOptions { OnTrailers = trailers => received = trailers["t"] });

            var answer = await client.ResizeAsync(new Payload(new byte[requestBytes]), size);

            Assert.True(answer.Data.AsSpan().SequenceEqual([.. Enumerable.Range(0, size).Select(static i => (byte)(i * 31))]));
            Assert.Equal(($"{requestBytes}", trailer), (answer.Note, received));
        }
    }
}
