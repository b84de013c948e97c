using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A Stream argument that can seek is sent again whenever a small call would be.</summary>
public sealed class UploadFailoverTests : TargetTests
{
    private const int Start = 7;

    private readonly Desk _desk = new();
    private readonly byte[] _bytes = new byte[3_000_000];

    public UploadFailoverTests() => new Random(1).NextBytes(_bytes);

    private MemoryStream Content => new(_bytes) { Position = Start };

    [Theory]
    [MemberData(nameof(All))]
    public async Task IdempotentUpload_WorkerCrashes_ArrivesWholeAtTheNext(TargetKind kind)
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(kind).CreateClient<IPapers>();
        var put = await BeginAsync(d, () => client.PutAsync(Content));
        var copy = await BeginAsync(d, async () =>
        {
            var bytes = new MemoryStream();
            await (await client.CopyAsync(new RpcFile(Content, "name"))).CopyToAsync(bytes);
            return bytes.ToArray();
        });
        var append = await BeginAsync(d, () => client.AppendAsync(Content));
        var once = await BeginAsync(d, () => client.PutAsync(new RpcFile(new ScriptedStream(_bytes.Length), length: _bytes.Length)));

        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.StartAsync(d.Workers[0]);

        AssertWhole(await d.FinishAsync(put));
        AssertWhole(await d.FinishAsync(copy));
        Assert.True((await d.FaultAsync(() => append)).MayHaveExecuted);
        Assert.Equal(RpcStatusCode.Unavailable, (await d.FaultAsync(() => once)).Status);
        Assert.Equal(6, _desk.Starts.Count);
    }

    [Fact]
    public async Task IdempotentUpload_WorkerFallsSilent_Moves()
    {
        await using var d = await _desk.StartAsync(2);
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();
        var put = await BeginAsync(d, () => client.PutAsync(Content));

        await d.Cluster.PauseAsync(_desk.Starts.Single().Name);
        await d.AdvanceAsync(10);

        Assert.True(put.IsCompleted);
        AssertWhole(await put);
    }

    [Theory]
    [InlineData(RpcStatusCode.Unavailable, false)]
    [InlineData(RpcStatusCode.Aborted, true)]
    public async Task Upload_FailsOnce_IsSentAgainByFailoverOrAFilter(RpcStatusCode status, bool hasFilter)
    {
        await using var d = await _desk.StartAsync(2);
        _desk.OnUpload = _ => _desk.Starts.Count == 1 ? throw new RpcFaultException(status, "once") : Task.CompletedTask;
        var client = d.Channel(TargetKind.Cluster, options =>
        {
            if (hasFilter)
            {
                options.AddFilter(new RpcInlineFilter(static async (context, next) =>
                {
                    await Assert.ThrowsAsync<RpcFaultException>(async () => await next(context));
                    await next(context);
                }));
            }
        }).CreateClient<IPapers>();

        AssertWhole(await d.RunAsync(() => client.PutAsync(Content)));
        Assert.Equal(2, _desk.Starts.Count);
    }

    [Fact]
    public async Task Upload_WhoseReadIgnoresCancellation_IsRewoundAfterThatRead()
    {
        await using var d = await _desk.StartAsync(2);
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();
        var content = new SlowStream(_bytes, d.Cluster.Time) { Position = Start };
        var put = d.Cluster.RunAsync(() => client.PutAsync(content));
        await d.AdvanceAsync(1);

        await d.Cluster.KillAsync(_desk.Starts.Single().Name);

        AssertWhole(await d.FinishAsync(put));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Upload_WhoseStreamOnlyClaimsToSeek_Fails(bool throws)
    {
        await using var d = await _desk.StartAsync(2);
        _desk.OnUpload = _ => _desk.Starts.Count == 1 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "once") : Task.CompletedTask;
        var client = d.Channel(TargetKind.Cluster).CreateClient<IPapers>();

        var fault = await d.FaultAsync(() => client.PutAsync(new FalseSeeker(_bytes, throws)));

        Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
        Assert.Contains("didn't seek back", fault.Message);
    }

    private void AssertWhole(byte[] received) => Assert.True(_bytes.AsSpan(Start).SequenceEqual(received));

    /// <summary>Starts an upload whose first handler stops reading.</summary>
    private async Task<Task<byte[]>> BeginAsync(Deployment d, Func<Task<byte[]>> upload)
    {
        _desk.OnUpload = static token => Task.Delay(Timeout.Infinite, token);
        var call = d.Cluster.RunAsync(upload);
        await d.AdvanceAsync(0.5);
        _desk.OnUpload = static _ => Task.CompletedTask;
        return call;
    }

    private sealed class FalseSeeker(byte[] bytes, bool throws) : MemoryStream(bytes)
    {
        public override long Position { get; set => field = throws ? throw new NotSupportedException() : value; }
    }

    /// <summary>Its second read takes 5 s, and its later reads 0.2 s.</summary>
    private sealed class SlowStream(byte[] bytes, TimeProvider time) : MemoryStream(bytes)
    {
        private int _reads;

        public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
        {
            await Task.Delay(TimeSpan.FromSeconds(++_reads == 2 ? 5 : 0.2), time, CancellationToken.None);
            return Read(destination.Span);
        }
    }
}
