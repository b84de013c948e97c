using System.Diagnostics;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Calls;

/// <summary>Wrong uses of the ValueTask of a unary call cause an exception at that place, and don't affect other calls.</summary>
public sealed class AwaitedOnceTests
{
    /// <summary>The paths of a unary call through the client. Each has its own implementation of the ValueTask.</summary>
    public static TheoryData<string, string> Ways => new MatrixTheoryData<string, string>(
        ["InMemory", "Ngtcp2", "SystemNetQuic"], ["lane", "stream", "first call", "telemetry"]);

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Result_OfAnUnfinishedCall_ThrowsRightThereAndHarmsNothing(string engine, string way)
    {
        await using var scene = await Scene.StartAsync(engine, way);
        for (var i = 0; i < 20; i++)
        {
            var call = scene.Call();
            var misuse = Assert.Throws<InvalidOperationException>(() => call.Result);
            Assert.Contains("tests.v1.Probe/Echo", misuse.Message);
            Assert.Contains("AsTask()", misuse.Message);
            Assert.Throws<InvalidOperationException>(() => call.GetAwaiter().GetResult());
            Assert.Throws<InvalidOperationException>(() => call.ConfigureAwait(false).GetAwaiter().GetResult());

            // The call continues and can still be awaited.
            scene.Answer();
            Assert.Equal(scene.Text, await Eventually.Soon(call));
        }

        await scene.AssertIntactAsync();
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Result_OfAnUnfinishedCallThatNobodyAwaits_HarmsNothing(string engine, string way)
    {
        await using var scene = await Scene.StartAsync(engine, way);
        for (var i = 0; i < 20; i++)
        {
            var call = scene.Call();
            Assert.Throws<InvalidOperationException>(() => call.Result);
            scene.Answer();

            // Otherwise, the next call could take this one's answer and end early.
            await scene.AnsweredAsync();
        }

        await scene.AssertIntactAsync();
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task UnfinishedCall_AwaitedTwice_TheSecondThrowsAndTheFirstGetsTheAnswer(string engine, string way)
    {
        await using var scene = await Scene.StartAsync(engine, way);
        for (var i = 0; i < 20; i++)
        {
            var call = scene.Call();
            var first = AwaitAsync(call);
            var misuse = await Assert.ThrowsAsync<InvalidOperationException>(() => Eventually.Soon(AwaitAsync(call)));
            Assert.Contains("AsTask()", misuse.Message);
            await Assert.ThrowsAsync<InvalidOperationException>(() => Eventually.Soon(call.AsTask()));
            scene.Answer();
            Assert.Equal(scene.Text, await Eventually.Soon(first));
        }

        await scene.AssertIntactAsync();
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task FinishedCall_AwaitedAgain_ThrowsAndHarmsNothing(string engine, string way)
    {
        await using var scene = await Scene.StartAsync(engine, way);
        for (var i = 0; i < 20; i++)
        {
            var call = scene.Call();
            var first = AwaitAsync(call);
            scene.Answer();
            Assert.Equal(scene.Text, await Eventually.Soon(first));
            var misuse = await Assert.ThrowsAsync<InvalidOperationException>(() => Eventually.Soon(AwaitAsync(call)));
            Assert.Contains("AsTask()", misuse.Message);
            Assert.Throws<InvalidOperationException>(() => call.Result);
        }

        await scene.AssertIntactAsync();
    }

    /// <summary>Two threads await a call at the moment when it ends: one of them gets the response.</summary>
    [Theory]
    [InlineData("lane")]
    public async Task Call_AwaitedByTwoAsItEnds_OneGetsTheAnswer(string way)
    {
        await using var scene = await Scene.StartAsync("InMemory", way);
        for (var i = 0; i < 500; i++)
        {
            var call = scene.Call();
            var both = new[] { Task.Run(() => AwaitAsync(call)), Task.Run(() => AwaitAsync(call)) };
            scene.Answer();
            await Eventually.Soon(Task.WhenAll(both).ContinueWith(static _ => { }, TaskScheduler.Default));
            Assert.Equal(scene.Text, await Assert.Single(both, static t => t.IsCompletedSuccessfully));
            Assert.IsType<InvalidOperationException>(Assert.Single(both, static t => t.IsFaulted).Exception!.InnerException);
        }

        await scene.AssertIntactAsync();
    }

    /// <summary>These paths return tasks.</summary>
    [Fact]
    public async Task OtherKinds_BlockedOnAndAwaitedTwice_GiveTheirAnswers()
    {
        await using var fixture = await RpcFixture.StartAsync();
        await fixture.Channel.ConnectAsync();
        for (var i = 0; i < 20; i++)
        {
            var touch = fixture.Client.TouchAsync();
            var sum = fixture.Client.SumAsync(new[] { 1, 2 }.ToAsyncEnumerable());
            await Eventually.Soon(Task.Run(() => touch.GetAwaiter().GetResult()));
            Assert.Equal(3, await Eventually.Soon(Task.Run(() => sum.Result)));
            await Eventually.Soon(touch);
            Assert.Equal(3, await Eventually.Soon(sum));
        }

        Assert.Equal(20, fixture.Service.TouchCount);
    }

    private static async Task<string> AwaitAsync(ValueTask<string> call) => await call;

    /// <summary>Calls that end when the test completes them.</summary>
    private sealed class Scene : IAsyncDisposable
    {
        private readonly EngineFixture _fixture;
        private readonly ActivityListener? _listener;
        private readonly SemaphoreSlim _answers = new(0);

        private Scene(EngineFixture fixture, string way)
        {
            _fixture = fixture;
            Text = way == "stream" ? new string('x', 50_000) : "x";
            fixture.Service.OnCall = async _ => Assert.True(await _answers.WaitAsync(Eventually.Limit));
            if (way == "telemetry")
            {
                _listener = new ActivityListener
                {
                    ShouldListenTo = static source => source.Name == "RpcNet",
                    Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.PropagationData,
                };
                ActivitySource.AddActivityListener(_listener);
            }
        }

        public string Text { get; }

        public static async Task<Scene> StartAsync(string engine, string way)
        {
            var fixture = await EngineFixture.StartAsync(engine);
            if (way != "first call")
            {
                await fixture.Channel.ConnectAsync();
            }

            return new Scene(fixture, way);
        }

        public ValueTask<string> Call() => _fixture.Client.EchoAsync(Text);

        public void Answer() => _answers.Release();

        public Task AnsweredAsync() => Eventually.True(() => _answers.CurrentCount == 0);

        public async Task AssertIntactAsync()
        {
            for (var round = 0; round < 10; round++)
            {
                var calls = Enumerable.Range(0, 100).Select(i => _fixture.Client.AddAsync(i, 1).AsTask()).ToArray();
                Assert.Equal(Enumerable.Range(1, 100), await Eventually.Soon(Task.WhenAll(calls)));
            }

            await Eventually.True(() => _fixture.Channel.CallsInFlight == 0 && _fixture.Server.CallsInFlight == 0);
        }

        public async ValueTask DisposeAsync()
        {
            _answers.Release(100);
            await _fixture.DisposeAsync();
            _listener?.Dispose();
        }
    }
}
