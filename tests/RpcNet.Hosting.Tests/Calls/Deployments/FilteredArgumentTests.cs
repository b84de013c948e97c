using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Serialization;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A client's filter has the caller's own object. Whatever it does, the rows arrive whole, or the call fails.</summary>
public sealed class FilteredArgumentTests : IAsyncLifetime
{
    private const string Fails = "InvalidArgument";

    private Deployment _d = null!;

    public async ValueTask InitializeAsync() => _d = await Deployment.StartAsync(2, static worker => worker.After = static builder =>
        builder.Services.AddSingleton(new ConcurrentQueue<(string, string)>()).AddRpcNet().AddService<IRows, Rows>());

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    [Theory]
    [InlineData("get stamp")]
    [InlineData("wait get stamp")]
    [InlineData("get wait stamp")]
    [InlineData("wait,get stamp")]
    [InlineData("get next stamp")]
    public async Task Stamp_BeforeOrAfterAnAwait_ReachesTheServerAndTheCaller(string filters)
    {
        var batch = new Batch { Rows = ["a"] };

        Assert.Equal(("a!", "!"), (await SendAsync(Client(filters), batch), batch.Stamp));
    }

    [Theory]
    [InlineData("pass", "ab")]
    [InlineData("wait", "ab")]
    [InlineData("wait next", "ab")]
    [InlineData("next wait", "ab")]
    [InlineData("get stamp", "ab!")]
    [InlineData("get,pass", "ab")]
    public async Task List_ThatTheCallerClearsAtOnce_IsSentAsItWas(string filters, string expected)
    {
        List<string> rows = ["a", "b"];

        Assert.Equal(expected, await SendAsync(Client(filters), new Batch { Rows = rows }, rows.Clear));
    }

    [Theory]
    [InlineData("wait", "ab", "ab")]
    [InlineData("wait get", "ab", "ab")]
    [InlineData("get next", "ab", "ab")]
    [InlineData("get count", "ab", "ab")]
    [InlineData("next get", "ab", Fails)]
    [InlineData("get stamp", "ab!", Fails)]
    [InlineData("wait get count stamp next", "ab!", Fails)]
    [InlineData("get rewrap", "ab", "ab")]
    [InlineData("get list", Fails, "ab")]
    [InlineData("wait get mask", Fails, "ab")]
    public async Task Iterator_ThatGivesItsItemsOnce_ArrivesWholeOrFailsTheCall(string filters, string expected, string withOtherSerializer)
    {
        var withDefault = await SendAsync(Client(filters), new Batch { Rows = ReadOnce() });
        var withOther = await SendAsync(Client(filters, new UnseenSerializer()), new Batch { Rows = ReadOnce() });

        Assert.Equal((expected, withOtherSerializer), (withDefault, withOther));
    }

    [Theory]
    [InlineData("get", "ab", Fails)]
    [InlineData("get stamp", "ab!", Fails)]
    [InlineData("get list", Fails, Fails)]
    public async Task Iterator_ThatTakesTheNextBatchEachTime_ArrivesAsTheFirstOrFailsTheCall(string filters, string expected, string withOther)
    {
        var first = await SendAsync(Client(filters), new Batch { Rows = ReadOnce("abcdefghij").Take(2) });
        var second = await SendAsync(Client(filters, new UnseenSerializer()), new Batch { Rows = ReadOnce("abcdefghij").Take(2) });

        Assert.Equal((expected, withOther), (first, second));
    }

    [Fact]
    public async Task Iterator_ThatAFilterGetsAfterTheCall_IsNotReadAgain()
    {
        var rows = ReadOnce("abcdef").Take(2);
        var client = _d.Channel(TargetKind.Address, static o => o.UseSerializer(new UnseenSerializer())
            .AddFilter(new RpcInlineFilter(static async (call, next) =>
            {
                await next(call);
                Assert.NotNull(call.Request);
            }))).CreateClient<IRows>();

        Assert.Equal(("ab", "cd"), (await SendAsync(client, new Batch { Rows = rows }), string.Concat(rows)));
    }

    [Theory]
    [InlineData("get", false, "ab")]
    [InlineData("get", true, "ab")]
    [InlineData("get stamp", false, "ab!")]
    [InlineData("wait get stamp", false, "ab!")]
    [InlineData("wait get count", true, "ab")]
    public async Task Iterator_OfACallToAll_ReachesEachServer(string steps, bool isUnseen, string expected)
    {
        var channel = _d.Channel(TargetKind.Cluster, o => o.UseSerializer(isUnseen ? new UnseenSerializer() : MessagePackRpcSerializer.Default)
            .AddFilter(new RpcInlineFilter((call, next) => RunAsync(steps, call, next))));
        var batch = new Batch { Rows = ReadOnce() };

        var outcomes = await _d.RunAsync(() => channel.CallAllAsync<IRows, string>((rows, _) => rows.ReadAsync(batch)).AsTask());

        Assert.Equal([expected, expected], outcomes.Select(static outcome => outcome.Result));
    }

    [Fact]
    public async Task List_ThatTheCallerOfACallToAllClearsAtOnce_ReachesEachServer()
    {
        var channel = _d.Channel(TargetKind.Cluster, o => o.AddFilter(new RpcInlineFilter((call, next) => RunAsync("get", call, next))));
        await _d.RunAsync(() => channel.CreateClient<IRows>().ReadAsync(new Batch()).AsTask());
        List<string> rows = ["a", "b"];
        var batch = new Batch { Rows = rows };

        var outcomes = await _d.RunAsync(() => channel.CallAllAsync<IRows, string>(
            (client, _) =>
            {
                var call = client.ReadAsync(batch);
                rows.Clear();
                return call;
            },
            maxParallelCalls: 1).AsTask());

        Assert.Equal(["ab", "ab"], outcomes.Select(static outcome => outcome.Result));
    }

    [Theory]
    [InlineData(typeof(Plain[]), true)]
    [InlineData(typeof(WithProperty), true)]
    [InlineData(typeof(Job), false)]
    public void Iterator_InADerivedTypeOrAProperty_IsFound(Type message, bool expected)
    {
        Assert.Equal(expected, RpcNet.Client.Internal.IteratorTypes.AreWithin(message));
    }

    [Theory]
    [InlineData("get list")]
    [InlineData("wait get mask")]
    [InlineData("get count next")]
    public async Task Query_ThatAFilterReadsOrReplaces_Arrives(string filters)
    {
        Assert.Equal("ab", await SendAsync(Client(filters), new Batch { Rows = "ab".Select(static c => $"{c}") }));
    }

    [Fact]
    public async Task Object_OfSeveralCallsAtOnce_GetsOneStamp()
    {
        var stamps = 0;
        var client = _d.Channel(TargetKind.Cluster, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10 * Interlocked.Increment(ref stamps)), _d.Cluster.Time);
            ((Batch)call.Request!).Stamp ??= $"{Guid.NewGuid()}";
            await next(call);
        }))).CreateClient<IRows>();
        var batch = new Batch();

        var answers = await _d.RunAsync(() => Task.WhenAll(client.ReadAsync(batch).AsTask(), client.ReadAsync(batch).AsTask()));

        Assert.Equal([batch.Stamp!, batch.Stamp!], answers);
    }

    [Theory]
    [InlineData("pass")]
    [InlineData("wait")]
    [InlineData("get")]
    [InlineData("get wait")]
    public async Task Arguments_WithoutASequence_AreSerializedOnce(string steps)
    {
        var serializer = new UnseenSerializer();
        var client = _d.Client(TargetKind.Cluster, o => o.UseSerializer(serializer)
            .AddFilter(new RpcInlineFilter((call, next) => RunAsync(steps, call, next))));
        _d.AfterJob = (_, _, _) => _d.Runs.Count == 1 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "Again.") : Task.CompletedTask;

        await _d.RunAsync(() => client.RunAsync(new Job(JobKind.Read)));

        Assert.Equal((2, 1), (_d.Runs.Count, serializer.Writes));
    }

    private static IEnumerable<string> ReadOnce(string rows = "ab")
    {
        var queue = new Queue<string>(rows.Select(static row => $"{row}"));
        return Read();

        IEnumerable<string> Read()
        {
            while (queue.TryDequeue(out var row))
            {
                yield return row;
            }
        }
    }

    private Task<string> SendAsync(IRows client, Batch batch, Action? afterStart = null) => _d.RunAsync(async () =>
    {
        var call = client.ReadAsync(batch).AsTask();
        afterStart?.Invoke();
        return await Record.ExceptionAsync(() => call) is RpcFaultException fault ? $"{fault.Status}" : await call;
    });

    /// <param name="filters">The steps of each filter before it calls next. Commas separate the filters.</param>
    private IRows Client(string filters, IRpcSerializer? serializer = null) => _d.Channel(TargetKind.Address, options =>
    {
        options.UseSerializer(serializer ?? MessagePackRpcSerializer.Default);
        foreach (var steps in filters.Split(','))
        {
            options.AddFilter(new RpcInlineFilter((call, next) => RunAsync(steps, call, next)));
        }
    }).CreateClient<IRows>();

    private async ValueTask RunAsync(string steps, RpcCallContext call, RpcFilterDelegate next)
    {
        Batch batch = null!;
        foreach (var step in steps.Split(' '))
        {
            switch (step)
            {
                case "get":
                    batch = (call.Request as Batch)!;
                    break;
                case "count":
                    _ = batch.Rows.Count();
                    break;
                case "stamp":
                    batch.Stamp = "!";
                    break;
                case "list":
                    batch.Rows = [.. batch.Rows];
                    break;
                case "mask":
                    batch.Rows = batch.Rows.Select(static row => row.Trim());
                    break;
                case "rewrap":
                    call.Request = new Batch { Rows = batch.Rows };
                    break;
                case "next":
                    await next(call);
                    break;
                case "wait":
                    await Task.Delay(TimeSpan.FromMilliseconds(10), _d.Cluster.Time);
                    break;
            }
        }

        await next(call);
    }

    [PolyType.DerivedTypeShape(typeof(WithRows))]
    private class Plain;

    private sealed class WithProperty(object rows)
    {
        public IEnumerable<string> Rows => (IEnumerable<string>)rows;
    }

    private sealed class WithRows : Plain
    {
        public IEnumerable<string> Rows { get; set; } = [];
    }

    /// <summary>Reads iterators by itself, as another library does.</summary>
    private sealed class UnseenSerializer : IRpcSerializer
    {
        private static readonly IRpcSerializer Inner = MessagePackRpcSerializer.Default;

        public int Writes { get; private set; }

        public byte CodecId => Inner.CodecId;

        public string Name => Inner.Name;

        public void Serialize<T>(IBufferWriter<byte> writer, T value)
        {
            Writes++;
            Inner.Serialize(writer, value is Batch batch ? (T)(object)new Batch { Rows = [.. batch.Rows], Stamp = batch.Stamp } : value);
        }

        public T Deserialize<T>(ref ReadOnlyMemory<byte> payload) => Inner.Deserialize<T>(ref payload);

        public void WriteArgumentCount(IBufferWriter<byte> writer, int count) => Inner.WriteArgumentCount(writer, count);

        public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload) => Inner.ReadArgumentCount(ref payload);
    }
}
