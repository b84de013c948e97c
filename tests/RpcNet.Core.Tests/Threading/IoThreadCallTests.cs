using System.Runtime.CompilerServices;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Threading;

/// <summary>Application code may run on an I/O thread of ngtcp2. Whatever it does there, other calls go on.</summary>
/// <remarks>Connecting needs the thread pool, which the long computations of other tests can fill.</remarks>
[Tier(Tier.CI)]
[Collection("alone")]
public sealed class IoThreadCallTests
{
    private static readonly AsyncLocal<string?> Ambient = new();

    private static bool IsIoThread => Thread.CurrentThread.Name?.StartsWith("ngtcp2", StringComparison.Ordinal) == true;

    [Theory]
    [InlineData("handler", "blocks")]
    [InlineData("handler", "computes")]
    [InlineData("handler", "waits for a call")]
    [InlineData("caller", "blocks")]
    [InlineData("caller", "computes")]
    [InlineData("caller", "waits for a call")]
    [InlineData("stream's handler", "blocks")]
    [InlineData("large request's handler", "computes")]
    [InlineData("large response's caller", "blocks")]
    [InlineData("reader", "blocks")]
    [InlineData("reader", "computes")]
    [InlineData("reader", "waits for a call")]
    public async Task CodeOnTheIoThread_HoldsIt_AllKindsOfCallsGoOn(string who, string what)
    {
        await using var fixture = await EngineFixture.StartAsync("Ngtcp2");

        // The threads swap roles each time.
        for (var round = 0; round < 3; round++)
        {
            using var release = new ManualResetEventSlim();
            var holding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var held = OnIoThreadAsync(fixture, who, () =>
            {
                Assert.True(what != "waits for a call" || Task.Run(async () => await fixture.Client.EchoAsync("nested")).Wait(Eventually.Limit));
                holding.SetResult();
                while (what == "computes" && !release.IsSet)
                {
                    Thread.SpinWait(100);
                }

                release.Wait();
            });
            try
            {
                await Eventually.Soon(await Eventually.Soon(Task.WhenAny(holding.Task, held)));
                Assert.Equal("small", await Eventually.Soon(fixture.Client.EchoAsync("small")));
                Assert.Equal(50_000, (await Eventually.Soon(fixture.Client.EchoAsync(new string('x', 50_000)))).Length);
                Assert.Equal([0, 1, 2], await Eventually.Soon(Eventually.All(fixture.Client.RangeAsync(0, 3))));
            }
            finally
            {
                release.Set();
            }

            await Eventually.Soon(held);
        }
    }

    // Otherwise small calls would wait for the pool, which more such readers can fill.
    [Theory]
    [InlineData("reader", "caller")]
    [InlineData("large response's caller", "caller")]
    [InlineData("stream's handler", "handler")]
    [InlineData("large request's handler", "handler")]
    public async Task StreamsCode_HoldsAThread_SmallCallsStillNeedNoPoolAndMayBlockToo(string first, string second)
    {
        await using var fixture = await EngineFixture.StartAsync("Ngtcp2");
        using var release = new ManualResetEventSlim();
        List<Task> held = [];
        try
        {
            foreach (var who in (string[])[first, second])
            {
                var holding = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                held.Add(OnIoThreadAsync(fixture, who, () =>
                {
                    holding.SetResult();
                    release.Wait();
                }));
                await Eventually.Soon(await Eventually.Soon(Task.WhenAny(holding.Task, held[^1])));
            }

            Assert.Equal("small", await Eventually.Soon(fixture.Client.EchoAsync("small")));
            Assert.Equal([0, 1, 2], await Eventually.Soon(Eventually.All(fixture.Client.RangeAsync(0, 3))));
        }
        finally
        {
            release.Set();
        }

        await Eventually.Soon(Task.WhenAll(held));
    }

    [Theory]
    [InlineData("handler")]
    [InlineData("caller")]
    public async Task CodeOnTheIoThread_HasAsMuchStackAsOnThePool(string who)
    {
        await using var fixture = await EngineFixture.StartAsync("Ngtcp2");
        var depth = 0;
        await OnIoThreadAsync(fixture, who, () => depth = MeasureStack());
        Assert.InRange(depth, await Task.Run(MeasureStack) * 0.8, int.MaxValue);
    }

    [Fact]
    public async Task HandlerOnTheIoThread_RunsWithoutTheDataOfTheServersStart()
    {
        Ambient.Value = "start";
        await using var fixture = await EngineFixture.StartAsync("Ngtcp2");
        var seen = "nothing ran";
        await OnIoThreadAsync(fixture, "handler", () => seen = Ambient.Value);
        Assert.Null(seen);
    }

    [Fact]
    public async Task ServerStops_ItsThreadsEnd()
    {
        HashSet<Thread> threads = [];
        await using (var fixture = await EngineFixture.StartAsync("Ngtcp2"))
        {
            // A call that waits for another one makes the standby take over.
            for (var i = 0; i < 100 && threads.Count < 2; i++)
            {
                await OnIoThreadAsync(fixture, "handler", () =>
                {
                    threads.Add(Thread.CurrentThread);
                    Assert.True(Task.Run(async () => await fixture.Client.EchoAsync("nested")).Wait(Eventually.Limit));
                });
            }
        }

        Assert.Equal(2, threads.Count);
        await Eventually.True(() => threads.All(static t => !t.IsAlive));
    }

    [Fact]
    public async Task InlineShortCalls_Off_EverythingRunsOnThePool()
    {
        await using var fixture = await EngineFixture.StartAsync("Ngtcp2", ngtcp2: new() { InlineShortCalls = false });
        var elsewhere = 0;
        fixture.Service.OnCall = _ =>
        {
            Interlocked.Add(ref elsewhere, IsIoThread ? 1 : 0);
            return default;
        };
        await Task.Run(async () =>
        {
            for (var i = 0; i < 50; i++)
            {
                await fixture.Client.EchoAsync("hello");
                Interlocked.Add(ref elsewhere, IsIoThread ? 1 : 0);
                await foreach (var _ in fixture.Client.RangeAsync(0, 3))
                {
                    Interlocked.Add(ref elsewhere, IsIoThread ? 1 : 0);
                }
            }
        });

        Assert.Equal(0, elsewhere);
    }

    [MethodImpl(MethodImplOptions.NoInlining | MethodImplOptions.NoOptimization)]
    private static int MeasureStack()
    {
        Span<byte> frame = stackalloc byte[4096];
        return RuntimeHelpers.TryEnsureSufficientExecutionStack() ? MeasureStack() + 1 + frame[0] : 0;
    }

    /// <summary>Makes calls until a handler or the caller finds itself on an I/O thread, and runs the action there once.</summary>
    private static Task OnIoThreadAsync(EngineFixture fixture, string who, Action action) => Task.Run(async () =>
    {
        var hasRun = false;
        fixture.Service.OnCall = _ =>
        {
            RunIf(who.EndsWith("handler", StringComparison.Ordinal));
            return default;
        };
        for (var i = 0; i < 100_000 && !Volatile.Read(ref hasRun); i++)
        {
            if (who is "reader" or "stream's handler")
            {
                await foreach (var _ in fixture.Client.RangeAsync(0, 3))
                {
                    RunIf(who == "reader");
                }
            }
            else
            {
                await fixture.Client.EchoAsync(who.StartsWith("large", StringComparison.Ordinal) ? new string('x', 20_000) : "hello");
                RunIf(who.EndsWith("caller", StringComparison.Ordinal));
            }
        }

        Assert.True(hasRun, $"No {who} ran on an I/O thread.");
        await Task.Yield();

        void RunIf(bool isChosen)
        {
            if (isChosen && IsIoThread && !Interlocked.Exchange(ref hasRun, true))
            {
                action();
            }
        }
    });
}
