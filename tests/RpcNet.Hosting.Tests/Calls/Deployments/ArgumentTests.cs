using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A call reads its arguments once, when it starts. Every attempt sends what it has read then.</summary>
public sealed class ArgumentTests : TargetTests
{
    /// <summary>What a client's filter may do with the request.</summary>
    private static readonly Dictionary<string, Func<RpcCallContext, RpcFilterDelegate, ValueTask>?> Filters = new()
    {
        ["none"] = null,
        ["waits"] = static async (call, next) =>
        {
            await Task.Yield();
            await next(call);
        },
        ["reads"] = static (call, next) =>
        {
            _ = (call.Request as Batch)?.Rows.Count();
            return next(call);
        },
        ["replaces"] = static (call, next) =>
        {
            call.Request = call.Request is Batch batch ? new Batch { Rows = batch.Rows } : call.Request;
            return next(call);
        },
    };

    private readonly ConcurrentQueue<(string Worker, string Seen)> _runs = new();

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [TierData(Tier.CI, TargetKind.Address)]
    [TierData(Tier.CI, TargetKind.Agents)]
    [TierData(Tier.Nightly, TargetKind.Name)]
    [TierData(Tier.Nightly, TargetKind.Names)]
    [TierData(Tier.Nightly, TargetKind.Director)]
    [TierData(Tier.Nightly, TargetKind.Service)]
    public async Task Call_ThatWaitsForAConnectionAndASlot_HasItsFirstArguments(TargetKind target)
    {
        await using var d = await StartAsync(slots: 1);
        foreach (var filter in Filters.Keys)
        {
            var client = Client(d, target, filter);
            var calls = JobKinds.SelectMany(static kind => new[] { (kind, Once: true), (kind, Once: false) }).ToList();

            var answers = await d.RunAsync(() => Task.WhenAll(calls.Select(c => StartAndChange(client, c.kind, c.Once))));

            Assert.Equal(calls.Select(c => (filter, c, "abc")), calls.Zip(answers, (c, answer) => (filter, c, answer)));
        }
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [TierData(Tier.Nightly, TargetKind.Director)]
    [TierData(Tier.Nightly, TargetKind.Agents)]
    public async Task RetryAndResume_AfterACrash_HaveTheFirstArguments(TargetKind target)
    {
        await using var d = await StartAsync();
        var calls = (
            from filter in Filters.Keys
            let client = Client(d, target, filter)
            from kind in new[] { JobKind.Read, JobKind.Read, JobKind.Resumable }
            from once in new[] { true, false }
            select (client, kind, once)).ToList();
        var running = d.Cluster.RunAsync(() => Task.WhenAll(calls.Select(c => StartAndChange(c.client, c.kind, c.once))));
        await d.AdvanceAsync(0.5);

        await d.Cluster.KillAsync(_runs.First().Worker);

        Assert.All(await d.FinishAsync(running), static answer => Assert.Equal("abc", answer));
        Assert.True(_runs.Count > calls.Count, "No call was sent again.");
    }

    [Fact]
    public async Task Hedge_HasTheFirstArguments()
    {
        await using var d = await StartAsync();
        foreach (var (filter, once) in Filters.Keys.SelectMany(static f => new[] { (f, true), (f, false) }))
        {
            var client = Client(d, TargetKind.Cluster, filter, static o => o.Retries.HedgingDelay = TimeSpan.FromMilliseconds(100));
            _runs.Clear();

            await d.RunAsync(() => StartAndChange(client, JobKind.Read, once));

            Assert.Equal([(filter, "abc"), (filter, "abc")], _runs.Select(run => (filter, run.Seen)));
        }
    }

    [Fact]
    public async Task Resume_AfterTheCallerHasChangedTheLastItem_ContinuesAfterThatItem()
    {
        await using var d = await StartAsync();
        var positions = d.Cluster.RunAsync(async () =>
        {
            List<int> seen = [];
            await foreach (var cursor in Client(d, TargetKind.Cluster, "none").CountAsync())
            {
                seen.Add(cursor.Position);
                cursor.Position = 100;
            }

            return seen;
        });
        await d.AdvanceAsync(0.5);

        await d.Cluster.KillAsync(_runs.Single().Worker);

        Assert.Equal([1, 2, 3], await d.FinishAsync(positions));
    }

    [Fact]
    public async Task Filter_ThatChangesTheRequestInPlace_KeepsItsChangeOverAttempts()
    {
        await using var d = await StartAsync();
        var stamps = 0;
        var client = d.Channel(TargetKind.Cluster, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            var batch = (Batch)call.Request!;
            await Task.Yield();
            batch.Stamp ??= $"{++stamps}";
            await next(call);
        }))).CreateClient<IRows>();
        var answer = d.Cluster.RunAsync(() => StartAndChange(client, JobKind.Read, once: true));
        await d.AdvanceAsync(0.5);

        await d.Cluster.KillAsync(_runs.Single().Worker);

        Assert.Equal("abc1", await d.FinishAsync(answer));
    }

    [Fact]
    public async Task CallAll_GivesEachServerTheSameArguments()
    {
        await using var d = await StartAsync();
        var channel = d.Channel(TargetKind.Cluster);
        foreach (var (kind, parallel) in JobKinds.SelectMany(static kind => new[] { (kind, 1), (kind, 2) }))
        {
            var (first, second) = (ReadOnce(), ReadOnce());
            var outcomes = await d.RunAsync(() => channel.CallAllAsync<IRows, string>(
                async (rows, _) => await CallAsync(rows, kind, first) + await CallAsync(rows, kind, second), null, parallel).AsTask());

            Assert.Equal([(kind, "abcabc"), (kind, "abcabc")], outcomes.Select(o => (kind, o.Result)));
        }

        var changed = await d.RunAsync(async () =>
        {
            List<string> list = ["a", "b", "c"];
            var all = channel.CallAllAsync<IRows, string>((rows, token) => rows.DownloadAsync(list).SingleAsync(token), null, 1);
            list.Clear();
            return await all;
        });

        Assert.Equal(["abc", "abc"], changed.Select(static o => o.Result));
    }

    [Fact]
    public async Task CallAll_WithArgumentsThatDiffer_SendsEachServerItsOwn()
    {
        await using var d = await StartAsync();
        var turn = 0;

        var outcomes = await d.RunAsync(() => d.Channel(TargetKind.Cluster).CallAllAsync<IRows, string>(async (rows, _) =>
        {
            List<string> list = [$"{Interlocked.Increment(ref turn)}"];
            var first = await CallAsync(rows, JobKind.Download, list);
            list.Add("x");
            return first + await CallAsync(rows, JobKind.Download, list);
        }).AsTask());

        Assert.Equal(["11x", "22x"], outcomes.Select(static o => o.Result).Order());
    }

    private static IEnumerable<string> ReadOnce()
    {
        var reader = new StringReader("a\nb\nc");
        return Read();

        IEnumerable<string> Read()
        {
            while (reader.ReadLine() is { } line)
            {
                yield return line;
            }
        }
    }

    /// <summary>Starts a call, and then changes all that the caller still has of it.</summary>
    private static Task<string> StartAndChange(IRows client, JobKind kind, bool once)
    {
        List<string> list = ["a", "b", "c"];
        var metadata = new RpcMetadata();
        var call = CallAsync(client.WithMetadata(metadata), kind, once ? ReadOnce() : list);
        list.Clear();
        metadata.Add("late", "!");
        return call;
    }

    private static async Task<string> CallAsync(IRows client, JobKind kind, IEnumerable<string> rows) => kind switch
    {
        JobKind.Write => await client.WriteAsync(rows, []),
        JobKind.LargeWrite => await client.WriteAsync(rows, new byte[100_000]),
        JobKind.Read => await client.ReadAsync(new Batch { Rows = rows }),
        JobKind.Upload => await client.UploadAsync(rows, JobCalls.Input()),
        JobKind.Download => await client.DownloadAsync(rows).SingleAsync(),
        JobKind.Resumable => string.Concat(await client.ResumeAsync(rows).ToListAsync()),
        _ => await client.ConverseAsync(rows, JobCalls.Input()).SingleAsync(),
    };

    private static IRows Client(Deployment d, TargetKind target, string filter, Action<RpcClientOptions>? configure = null) =>
        d.Channel(target, options =>
        {
            configure?.Invoke(options);
            if (Filters[filter] is { } run)
            {
                options.AddFilter(new RpcInlineFilter(run));
            }
        }).CreateClient<IRows>();

    private Task<Deployment> StartAsync(int slots = 100) => Deployment.StartAsync(2, worker => worker.After = builder =>
    {
        builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Rows/*:MaxCalls"] = $"{slots}";
        builder.Services.AddSingleton(_runs).AddRpcNet().AddService<IRows, Rows>();
    });
}
