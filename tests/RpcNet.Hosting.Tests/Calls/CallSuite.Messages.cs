using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Threading.Channels;
using RpcNet.Hosting.Tests.Calls.Support;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    private const string SpecialText = "\t\ntest with whitespace\r\nand Unicode BMP \u263A and non-BMP \U0001F608\0%25 \"quoted\"\t\n";

    [Fact(Timeout = Limit)]
    [Turn(75)]
    public async Task Ping_NothingEitherWay_Returns()
    {
        await (await StartAsync()).PingAsync();
        Assert.Equal(1, Exchange.Started);
    }

    [Theory(Timeout = Limit)]
    [Turn(76)]
    [MemberData(nameof(Kinds))]
    public async Task Message_WithoutContent_IsDelivered(RpcMethodKind kind)
    {
        var answer = Assert.Single(await (await StartAsync()).CallAsync(kind, new Message([])));
        Assert.Empty(answer.Body);
    }

    [Theory(Timeout = Limit)]
    [Turn(77)]
    [MemberData(nameof(Kinds))]
    public async Task Message_WithSpecialCharacters_ArrivesUnchanged(RpcMethodKind kind)
    {
        Exchange.Upload = static (messages, token) => messages.SingleAsync(token);
        var answer = Assert.Single(await (await StartAsync()).CallAsync(kind, new Message([], SpecialText)));
        Assert.Equal(SpecialText, answer.Text);
    }

    [Fact(Timeout = Limit)]
    [Turn(78)]
    public async Task Unary_LargeMessages_ArriveUnchanged()
    {
        Exchange.Ask = static (request, _) => new(OfSize(314_159) with { Text = Hash([request]) });
        var request = OfSize(271_828);
        var answer = await (await StartAsync()).AskAsync(request);
        Assert.Equal(OfSize(314_159).Body, answer.Body);
        Assert.Equal(Hash([request]), answer.Text);
    }

    [Fact(Timeout = Limit)]
    [Turn(79)]
    public async Task Upload_SeveralSizes_ArriveInOrder()
    {
        int[] sizes = [27_182, 8, 1_828, 45_904];
        Exchange.Upload = static async (messages, token) =>
            new Message([], string.Join(' ', await messages.Select(static m => m.Body.Length).ToListAsync(token)));
        var answer = await (await StartAsync()).UploadAsync(sizes.Select(OfSize).ToAsyncEnumerable());
        Assert.Equal("27182 8 1828 45904", answer.Text);
    }

    [Fact(Timeout = Limit)]
    [Turn(80)]
    public async Task Download_SeveralSizes_ArriveInOrder()
    {
        int[] sizes = [31_415, 9, 2_653, 58_979];
        Exchange.Download = (_, _) => sizes.Select(OfSize).ToAsyncEnumerable();
        var answers = await (await StartAsync()).DownloadAsync(new Message([])).ToListAsync();
        Assert.Equal(sizes, answers.Select(static m => m.Body.Length));
        Assert.Equal(OfSize(58_979).Body, answers[3].Body);
    }

    [Fact(Timeout = Limit)]
    [Turn(81)]
    public async Task Converse_OneAnswerForEachQuestion_PlaysPingPong()
    {
        (int Question, int Answer)[] rounds = [(27_182, 31_415), (8, 9), (1_828, 2_653), (45_904, 58_979)];
        Exchange.Converse = static (messages, _) => messages.Select(static m => OfSize(int.Parse(m.Text)));
        var questions = Channel.CreateUnbounded<Message>();
        await using var answers = (await StartAsync()).ConverseAsync(questions.Reader.ReadAllAsync()).GetAsyncEnumerator();
        foreach (var (question, answer) in rounds)
        {
            questions.Writer.TryWrite(OfSize(question) with { Text = $"{answer}" });
            Assert.True(await answers.MoveNextAsync());
            Assert.Equal(answer, answers.Current.Body.Length);
        }

        questions.Writer.Complete();
        Assert.False(await answers.MoveNextAsync());
    }

    [Fact(Timeout = Limit)]
    [Turn(82)]
    public async Task Streams_WithoutMessages_EndWithSuccess()
    {
        Exchange.Download = static (_, _) => AsyncEnumerable.Empty<Message>();
        var client = await StartAsync();
        Assert.Empty(await client.ConverseAsync(Stream()).ToListAsync());
        Assert.Empty(await client.DownloadAsync(new Message([])).ToListAsync());
        Assert.Equal("0", (await client.UploadAsync(Stream())).Text);
    }

    /// <summary>In gRPC the call starts when the method is called.</summary>
    [Fact(Timeout = Limit)]
    [Turn(83)]
    public async Task Stream_EnumeratedTwice_IsCalledTwice()
    {
        var client = await StartAsync();
        var answers = client.DownloadAsync(new Message([], "x"));
        await client.PingAsync();
        Assert.Equal(1, Exchange.Started);
        Assert.Single(await answers.ToListAsync());
        Assert.Single(await answers.ToListAsync());
        Assert.Equal(3, Exchange.Started);
    }

    [Fact(Timeout = Limit)]
    [Turn(84)]
    public async Task Download_FirstMessage_ArrivesWhileTheHandlerRuns()
    {
        var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.Download = (request, _) => Handler(request);
        var answers = new List<string>();
        await foreach (var answer in (await StartAsync()).DownloadAsync(new Message([])))
        {
            answers.Add(answer.Text);
            received.TrySetResult();
        }

        Assert.Equal(["early", "late"], answers);

        async IAsyncEnumerable<Message> Handler(Message request)
        {
            yield return request with { Text = "early" };
            await received.Task;
            yield return request with { Text = "late" };
        }
    }

    [Fact(Timeout = Limit)]
    [Turn(85)]
    public async Task Converse_ServerSpeaksFirst_ClientAnswersIt()
    {
        var greeted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.Converse = static (messages, _) => messages.Prepend(new Message([], "greeting"));
        var answers = new List<string>();
        await foreach (var answer in (await StartAsync()).ConverseAsync(Input()))
        {
            answers.Add(answer.Text);
            greeted.TrySetResult();
        }

        Assert.Equal(["greeting", "thanks"], answers);

        async IAsyncEnumerable<Message> Input()
        {
            await greeted.Task;
            yield return new Message([], "thanks");
        }
    }

    /// <summary>Half-close: the end of the client's messages ends nothing else.</summary>
    [Fact(Timeout = Limit)]
    [Turn(86)]
    public async Task Converse_ClientIsDone_ServerGoesOn()
    {
        Exchange.Converse = Handler;
        var answers = await (await StartAsync()).ConverseAsync(Stream(new Message([1]), new Message([2]))).ToListAsync();
        Assert.Equal(Enumerable.Range(0, 500).Select(static i => $"2 {i}"), answers.Select(static a => a.Text));

        static async IAsyncEnumerable<Message> Handler(IAsyncEnumerable<Message> messages, [EnumeratorCancellation] CancellationToken token)
        {
            var count = await messages.CountAsync(token);
            for (var i = 0; i < 500; i++)
            {
                yield return new Message([], $"{count} {i}");
            }
        }
    }

    /// <summary>A server that has heard enough answers; the client's source is told to stop.</summary>
    [Theory(Timeout = Limit)]
    [Turn(87)]
    [InlineData(RpcMethodKind.ClientStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task Server_EndsFirst_SourceIsCancelledAndTheCallSucceeds(RpcMethodKind kind)
    {
        Exchange.Upload = static (messages, token) => messages.FirstAsync(token);
        Exchange.Converse = static (messages, _) => messages.Take(1);
        var client = await StartAsync();
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answers = kind == RpcMethodKind.ClientStreaming
            ? [await client.UploadAsync(Input())]
            : await client.ConverseAsync(Input()).ToListAsync();
        Assert.Equal("first", Assert.Single(answers).Text);
        await stopped.Task;

        async IAsyncEnumerable<Message> Input([EnumeratorCancellation] CancellationToken token = default)
        {
            try
            {
                yield return new Message([], "first");
                await Task.Delay(Timeout.Infinite, token);
            }
            finally
            {
                stopped.SetResult();
            }
        }
    }

    [Theory(Timeout = Limit)]
    [Turn(88)]
    [InlineData(RpcMethodKind.ServerStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task Client_LeavesEarly_HandlerEnds(RpcMethodKind kind)
    {
        Exchange.Download = static (request, token) => Endless(request, token);
        Exchange.Converse = static (_, token) => Endless(new Message([]), token);
        var client = await StartAsync();
        await foreach (var answer in kind == RpcMethodKind.ServerStreaming
            ? client.DownloadAsync(new Message([]))
            : client.ConverseAsync(Stream(new Message([]))))
        {
            break;
        }

        await NothingInFlightAsync();
    }

    /// <summary>A file of 8 MiB in pieces, both ways at once: both windows fill and drain many times.</summary>
    [Fact(Timeout = Limit)]
    [Turn(89)]
    public async Task Converse_LargeFileBothWays_ArrivesUnchanged()
    {
        var pieces = Enumerable.Range(0, 128).Select(static i => OfSize(65_536 - i)).ToList();
        var answers = await (await StartAsync()).ConverseAsync(pieces.ToAsyncEnumerable()).ToListAsync();
        Assert.Equal(pieces.Count, answers.Count);
        Assert.Equal(Hash(pieces), Hash(answers));
    }

    [Fact(Timeout = Limit)]
    [Turn(90)]
    public async Task Upload_LargeFile_ArrivesUnchanged()
    {
        Exchange.Upload = static async (messages, token) => new Message([], Hash(await messages.ToListAsync(token)));
        var pieces = Enumerable.Range(0, 128).Select(static i => OfSize(65_536 - i)).ToList();
        Assert.Equal(Hash(pieces), (await (await StartAsync()).UploadAsync(pieces.ToAsyncEnumerable())).Text);
    }

    /// <summary>Who writes and who reads don't wait for each other.</summary>
    [Fact(Timeout = Limit)]
    [Turn(91)]
    public async Task Converse_ServerAnswersOnceItHasEverything_NothingBlocks()
    {
        Exchange.Converse = static (messages, token) => Handler(messages, token);
        var answers = await (await StartAsync())
            .ConverseAsync(Enumerable.Range(0, 10_000).Select(static i => new Message([], $"{i}")).ToAsyncEnumerable()).ToListAsync();
        Assert.Equal(Enumerable.Range(0, 10_000).Select(static i => $"{i}"), answers.Select(static a => a.Text));

        static async IAsyncEnumerable<Message> Handler(IAsyncEnumerable<Message> messages, [EnumeratorCancellation] CancellationToken token)
        {
            foreach (var message in await messages.ToListAsync(token))
            {
                yield return message;
            }
        }
    }

    /// <summary>A client that writes faster than the handler reads is held back instead of filling the server's memory.</summary>
    [Fact(Timeout = Limit)]
    [Turn(92)]
    public async Task Upload_HandlerDoesNotRead_SourceIsHeldBack()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var handlers = 0;
        Exchange.Upload = async (messages, token) =>
        {
            if (Interlocked.Increment(ref handlers) == 1)
            {
                await gate.Task.WaitAsync(token);
            }

            return new Message([], $"{await messages.CountAsync(token)}");
        };
        var client = await StartAsync();
        var taken = 0;
        var upload = client.UploadAsync(Input(1024, () => Interlocked.Increment(ref taken))).AsTask();
        await Eventually.True(() => Volatile.Read(ref handlers) == 1 && Volatile.Read(ref taken) > 0);

        // A source that isn't held back would keep pace with a later upload, however slow the machine is.
        Assert.Equal("256", (await client.UploadAsync(Input(256, static () => { }))).Text);

        // The windows hold one to a few MiB of the 64.
        Assert.InRange(Volatile.Read(ref taken), 1, 128);
        gate.SetResult();
        Assert.Equal("1024", (await upload).Text);

        static async IAsyncEnumerable<Message> Input(int count, Action onTaken)
        {
            var message = OfSize(65_536);
            for (var i = 0; i < count; i++)
            {
                onTaken();
                yield return message;
                await Task.Yield();
            }
        }
    }

    /// <summary>Code that outlives the handler is told so; it neither waits forever nor reads another call's memory.</summary>
    [Fact(Timeout = Limit)]
    [Turn(93)]
    public async Task Upload_ReadAfterTheHandlerReturned_Throws()
    {
        var late = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Exchange.Upload = (messages, _) =>
        {
            late.SetResult(ReadLateAsync(messages));
            return new(new Message([]));
        };
        var client = await StartAsync();
        await client.UploadAsync(Stream(new Message([1]), new Message([2])));
        await NothingInFlightAsync();
        answered.SetResult();
        var reading = await late.Task;
        var thrown = await Assert.ThrowsAsync<InvalidOperationException>(() => reading);
        Assert.Contains("tests.calls.Exchange/Upload has returned", thrown.Message);

        async Task ReadLateAsync(IAsyncEnumerable<Message> messages)
        {
            await answered.Task;
            await messages.CountAsync();
        }
    }

    private static async IAsyncEnumerable<Message> Endless(Message message, [EnumeratorCancellation] CancellationToken token = default)
    {
        while (true)
        {
            token.ThrowIfCancellationRequested();
            yield return message;
            await Task.Yield();
        }
    }

    private static string Hash(IEnumerable<Message> messages)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var message in messages)
        {
            hash.AppendData(message.Body);
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }
}
