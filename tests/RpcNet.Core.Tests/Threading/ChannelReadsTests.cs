using System.Diagnostics;
using System.Threading.Channels;
using RpcNet.Threading;

namespace RpcNet.Core.Tests.Threading;

[Collection("alone")]
public sealed class ChannelReadsTests
{
    /// <summary>Both threads spin, because the race lasts for nanoseconds.</summary>
    [Fact]
    public async Task Take_CancelledAsItBegins_LosesNoItem()
    {
        Action? pending = null;
        var isOver = false;
        var other = new Thread(() =>
        {
            while (!Volatile.Read(ref isOver))
            {
                if (Volatile.Read(ref pending) is { } work)
                {
                    work();
                    Volatile.Write(ref pending, null);
                }
            }
        });
        other.Start();

        List<(ChannelReader<int> Items, Task Take)> rounds = [];
        var clock = Stopwatch.StartNew();
        while (rounds.Count < 20_000 && clock.ElapsedMilliseconds < 500)
        {
            var items = Channel.CreateBounded<int>(1);
            using var cancel = new CancellationTokenSource();
            Volatile.Write(ref pending, () =>
            {
                cancel.Cancel();
                items.Writer.TryWrite(1);
            });
            Thread.SpinWait(rounds.Count % 8);
            rounds.Add((items.Reader, items.Reader.TakeAsync(cancel.Token).AsTask()));
            while (Volatile.Read(ref pending) is not null)
            {
                Thread.SpinWait(1);
            }
        }

        Volatile.Write(ref isOver, true);
        other.Join();
        await Task.WhenAny(Task.WhenAll(rounds.Select(static round => round.Take)));

        Assert.DoesNotContain(rounds, static round => !round.Take.IsCompletedSuccessfully && round.Items.Count == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Take_ChannelIsCompleted_ThrowsWithTheCause(bool hasFailed)
    {
        var items = Channel.CreateBounded<int>(1);
        var cause = hasFailed ? new IOException() : null;
        var taking = items.Reader.TakeAsync(TestContext.Current.CancellationToken).AsTask();

        items.Writer.Complete(cause);

        Assert.Same(cause, (await Assert.ThrowsAsync<ChannelClosedException>(() => taking)).InnerException);
    }
}
