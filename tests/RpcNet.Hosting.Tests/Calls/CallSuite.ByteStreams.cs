using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    private Blobs Blobs { get; } = new();

    [Fact(Timeout = Limit)]
    [Turn(7)]
    public async Task ByteStream_InEverySignature_ArrivesWhole()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync(new RpcServerOptions { Limits = new() { MessageBytes = 1024, InlinePayloadBytes = 1024 } });
        foreach (var length in (int[])[0, 1, 1019, 1020, 65_536, 500_000])
        {
            var bytes = new byte[length];
            new Random(length).NextBytes(bytes);
            var (source, copy) = (new MemoryStream(bytes), new MemoryStream());
            await using (var echo = await blobs.EchoAsync(source, token))
            {
                echo!.CopyTo(copy, 777);
                Assert.Equal(-1, echo.ReadByte());
            }

            Assert.True(bytes.AsSpan().SequenceEqual(copy.ToArray()));
            Assert.True(source.CanRead);
        }

        Assert.Null(await blobs.EchoAsync(null, token));
        Assert.Equal("<bc>", await blobs.QuoteAsync("<", new MemoryStream("abc"u8.ToArray()) { Position = 1 }, ">", token));
        await using var joined = await blobs.JoinAsync(AsyncEnumerable.Range(1, 3), token);
        var split = blobs.SplitAsync(joined!, token);
        Assert.Equal([1, 2, 3], await split.ToListAsync(token));
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await split.ToListAsync(token));
        split = blobs.SplitAsync(new MemoryStream([1, 2, 3]) { Position = 1 }, token);
        Assert.Equal([2, 3, 2, 3], await split.Concat(split).ToListAsync(token));
        await NothingInFlightAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(8)]
    public async Task StreamResult_Failure_NeverLooksLikeTheEnd()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync();
        Blobs.Get = static _ => throw new RpcFaultException(RpcStatusCode.NotFound, "none");
        Assert.Equal(RpcStatusCode.NotFound, (await FaultAsync(() => blobs.GetAsync(token))).Status);

        var source = new ScriptedStream(100_000, static _ => throw new IOException());
        Blobs.Get = _ => source;
        await using var result = await blobs.GetAsync(token);
        await result.ReadExactlyAsync(new byte[100_000], token);
        Assert.Equal(RpcStatusCode.Internal, (await FaultAsync(() => result.CopyToAsync(Stream.Null, token))).Status);
        Assert.Throws<RpcFaultException>(() => result.ReadByte());
        Assert.False(source.CanRead);

        foreach (var unusable in (Stream?[])[source, null])
        {
            Blobs.Get = _ => unusable!;
            Assert.Equal(RpcStatusCode.Internal, (await FaultAsync(() => blobs.GetAsync(token))).Status);
        }
    }

    [Fact(Timeout = Limit)]
    [Turn(9)]
    public async Task StreamResult_DisposedOrCancelled_EndsTheCall()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync();
        foreach (var (isReading, cancels) in ((bool, bool)[])[(false, false), (false, true), (true, false), (true, true)])
        {
            using var call = new CancellationTokenSource();
            var source = ScriptedStream.Stalling(isReading ? 0 : 1L << 30);
            Blobs.Get = _ => source;
            var result = await blobs.GetAsync(call.Token);
            var reading = isReading ? result.ReadAsync(new byte[1], 0, 1, token) : null;
            (cancels ? call.Cancel : (Action)result.Dispose)();
            await Eventually.True(() => !source.CanRead && Server.CallsInFlight == 0);
            var error = await Record.ExceptionAsync(() => reading ?? result.ReadAsync(new byte[1], 0, 1, token));
            Assert.True(cancels ? (error as OperationCanceledException)?.CancellationToken == call.Token : error is ObjectDisposedException, $"{error}");
            Assert.InRange(source.Taken, 0, 50 << 20);
        }

        Blobs.Get = static _ => ScriptedStream.Stalling(1);
        var hurried = blobs.WithCallOptions(new RpcCallOptions { Timeout = TimeSpan.FromMilliseconds(20) });
        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await FaultAsync(async () => await (await hurried.GetAsync(token)).CopyToAsync(Stream.Null, token))).Status);
    }

    [Fact(Timeout = Limit)]
    [Turn(10)]
    public async Task StreamResult_WithAnOffset_ResumesWhileItMakesProgress()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync();
        var offsets = new List<long>();
        Blobs.Get = offset =>
        {
            offsets.Add(offset);
            return new ScriptedStream(offset == 5 ? 70_000 : 0, static _ => throw new RpcFaultException(RpcStatusCode.Unavailable, "gone"));
        };
        var copy = new MemoryStream();
        await using var result = await blobs.ResumeAsync(5, token);
        Assert.Equal(RpcStatusCode.Unavailable, (await FaultAsync(() => result.CopyToAsync(copy, token))).Status);
        Assert.Equal([5, 70_005], offsets.Distinct());
        Assert.InRange(offsets.Count, 2, 5);
        Assert.Equal(70_000, copy.Length);
    }

    [Fact(Timeout = Limit)]
    [Turn(11)]
    public async Task StreamArgument_EitherSideStopsEarly_TheOtherNotices()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync();
        var started = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        Blobs.Put = content =>
        {
            started.SetResult(content.CopyToAsync(Stream.Null, token));
            return started.Task.Unwrap();
        };
        await Assert.ThrowsAsync<IOException>(() => blobs.PutAsync(new ScriptedStream(10, async _ => throw new IOException($"{await started.Task}")), token));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(started.Task.Unwrap);

        Task? abandoned = null;
        Blobs.Put = content => Task.FromResult(abandoned = content.CopyToAsync(Stream.Null, token));
        await blobs.PutAsync(ScriptedStream.Stalling(0), token);
        Assert.Contains("the handler that received it has returned", (await Assert.ThrowsAsync<ObjectDisposedException>(() => abandoned!)).Message);

        var runs = 0;
        Blobs.Put = async content =>
        {
            Interlocked.Increment(ref runs);
            await content.ReadExactlyAsync(new byte[10], token);
            throw new RpcFaultException(RpcStatusCode.Unavailable, "full");
        };
        var large = new ScriptedStream(1L << 30);
        Assert.Equal(RpcStatusCode.Unavailable, (await FaultAsync(() => blobs.PutAsync(large, token))).Status);
        Assert.Equal(1, runs);
        Assert.InRange(large.Taken, 10, 50 << 20);
        await NothingInFlightAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(12)]
    public async Task StreamResult_WhileItIsRead_KeepsItsScope_AndSurvivesACancelledRead()
    {
        var token = TestContext.Current.CancellationToken;
        var scope = new AsyncLocal<BlobScope>();
        var blobs = await StartBlobsAsync(new RpcServerOptions { CreateScope = () => scope.Value = new BlobScope() });
        var pipe = new System.IO.Pipelines.Pipe();
        BlobScope? used = null;
        Blobs.Get = _ =>
        {
            used = scope.Value;
            return pipe.Reader.AsStream();
        };
        await using var result = await blobs.GetAsync(token);
        using var read = new CancellationTokenSource();
        var reading = result.ReadAsync(new byte[1], 0, 1, read.Token);
        await read.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        await pipe.Writer.WriteAsync(new byte[] { 7 }, token);
        Assert.Equal((7, false), (result.ReadByte(), used!.IsDisposed));
        await pipe.Writer.CompleteAsync();
        Assert.Equal((-1, true), (result.ReadByte(), used.IsDisposed));
    }

    [Fact(Timeout = Limit)]
    [Turn(112)]
    public async Task ByteStream_InBothDirections_HasWhatItsSourceKnows()
    {
        var token = TestContext.Current.CancellationToken;
        var blobs = await StartBlobsAsync();
        (Func<Stream> Open, string Expected)[] cases =
        [
            (static () => new MemoryStream(new byte[10]) { Position = 3 }, "7||"),
            (static () => new MemoryStream(), "0||"),
            (static () => Unseekable(), "||"),
            (static () => new RpcFile(new MemoryStream(new byte[10]), "Müller \"1\".pdf", "a/b"), "10|Müller \"1\".pdf|a/b"),
            (static () => new RpcFile(Unseekable(), contentType: "a/b", length: 5), "5||a/b"),
        ];
        foreach (var (open, expected) in cases)
        {
            Blobs.Get = _ => open();
            await using var result = await blobs.GetAsync(token);
            Assert.Equal(expected, Describe(result));

            string? argument = null;
            Blobs.Put = content => Task.FromResult(argument = Describe(content));
            await blobs.PutAsync(open(), token);
            Assert.Equal(expected, argument);

            await using var echo = await blobs.EchoAsync(open(), token);
            Assert.Equal(expected, Describe(echo!));
            await echo!.CopyToAsync(Stream.Null, token);
            Assert.Equal(((RpcFile)echo).HasLength ? echo.Length : 5, echo.Position);
        }

        Blobs.Get = static _ => new RpcFile(Unseekable(), length: 6);
        await using var cut = await blobs.GetAsync(token);
        Assert.Equal(RpcStatusCode.Internal, (await FaultAsync(() => cut.CopyToAsync(Stream.Null, token))).Status);
        Blobs.Put = content => content.CopyToAsync(Stream.Null, token);
        await Assert.ThrowsAsync<EndOfStreamException>(() => blobs.PutAsync(new RpcFile(Unseekable(), length: 6), token));
        Blobs.Get = static _ => Unseekable();
        await using var received = await blobs.GetAsync(token);
        await Assert.ThrowsAsync<EndOfStreamException>(() => blobs.PutAsync(new RpcFile(new RpcFile(received, length: 6)), token));

        Blobs.Get = static _ => new RpcFile(Stream.Null, new string('a', 10_000));
        Assert.Equal(RpcStatusCode.ResourceExhausted, (await FaultAsync(() => blobs.GetAsync(token))).Status);

        static Stream Unseekable() =>
            System.IO.Pipelines.PipeReader.Create(new System.Buffers.ReadOnlySequence<byte>(new byte[5])).AsStream();

        static string Describe(Stream stream)
        {
            var file = Assert.IsType<RpcFile>(stream);
            return $"{(file.HasLength ? file.Length : null)}|{file.Name}|{file.ContentType}";
        }
    }

    private async Task<IBlobs> StartBlobsAsync(RpcServerOptions? options = null)
    {
        await ServeAsync(options);
        return Connect().CreateClient<IBlobs>();
    }

    private sealed class BlobScope : IRpcServiceScope
    {
        public IServiceProvider Services { get; } = new System.ComponentModel.Design.ServiceContainer();

        public bool IsDisposed { get; private set; }

        public ValueTask DisposeAsync()
        {
            IsDisposed = true;
            return default;
        }
    }
}
