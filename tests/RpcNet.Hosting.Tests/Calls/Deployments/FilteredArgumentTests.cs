using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>What a client's filter assigns reaches the caller's object. The caller's later changes aren't sent.</summary>
public sealed class FilteredArgumentTests : IAsyncLifetime
{
    private static readonly Dictionary<string, Action<Batch>> Changes = new()
    {
        ["remove"] = static batch => batch.Parts.RemoveAt(0),
        ["insert"] = static batch => batch.Parts.Insert(0, new() { Position = 9 }),
        ["replace"] = static batch => batch.Parts[0] = new() { Position = 9 },
        ["mask"] = static batch => batch.Headers["card"] = "****",
        ["drop"] = static batch => batch.Headers.Remove("card"),
        ["nested"] = static batch => batch.Named["a"].Position = batch.Set.Single().Position = batch.Fixed[0].Position = 9,
        ["rename"] = static batch => _ = batch.Headers.TryAdd("pan", "1") && batch.Headers.Remove("card"),
        ["other spelling"] = static batch => batch.Headers.TryAdd("CARD", "0"),
        ["new list"] = static batch => batch.Parts = [.. batch.Parts.Skip(1)],
        ["grow set"] = static batch => batch.Set.Add(new()),
    };

    /// <summary>Each returns what undoes it.</summary>
    private static readonly Dictionary<string, Func<Batch, Action>> Edits = new()
    {
        ["text"] = static batch => Swap(batch.Stamp, "x", value => batch.Stamp = value),
        ["object"] = static batch => Swap(batch.Main, new() { Position = 9 }, value => batch.Main = value),
        ["nested number"] = static batch => Swap(batch.Main!.Position, 9, value => batch.Main.Position = value),
        ["bytes"] = static batch => Swap(batch.Data, [9, .. batch.Data], value => batch.Data = value),
        ["list"] = static batch => Swap(batch.Parts, [new() { Position = 9 }], value => batch.Parts = value),
        ["item"] = static batch => Swap(batch.Parts[0], new() { Position = 9 }, value => batch.Parts[0] = value),
        ["plain item"] = static batch => Swap(batch.Times[0], DateTime.UnixEpoch, value => batch.Times[0] = value),
        ["entry"] = static batch => Swap(batch.Headers["card"], "****", value => batch.Headers["card"] = value),
        ["new entry"] = static batch =>
        {
            batch.Named.Add("b", new() { Position = 9 });
            return () => batch.Named.Remove("b");
        },
        ["new item"] = static batch =>
        {
            batch.Parts.Add(new() { Position = 9 });
            return () => batch.Parts.RemoveAt(2);
        },
        ["no item"] = static batch =>
        {
            var first = batch.Parts[0];
            batch.Parts.RemoveAt(0);
            return () => batch.Parts.Insert(0, first);
        },
    };

    private Deployment _d = null!;

    public async ValueTask InitializeAsync() => _d = await Deployment.StartAsync(2, static worker => worker.After = static builder =>
        builder.Services.AddSingleton(new ConcurrentQueue<(string, string)>()).AddRpcNet().AddService<IRows, Rows>());

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    public async Task Stamp_BeforeOrAfterAnAwait_ReachesTheServerAndTheCaller(TargetKind target)
    {
        foreach (var steps in new[] { "get stamp", "get stamp wait", "get wait stamp", "wait get stamp", "get,wait,get stamp" })
        {
            var queue = new Queue<string>(["a", "b"]);
            IEnumerable<string>[] kinds = [new List<string> { "a", "b" }, Enumerable.Range(0, 2).Select(_ => queue.Dequeue())];
            foreach (var rows in kinds)
            {
                var batch = new Batch { Rows = rows };

                var answer = await _d.RunAsync(() => Client(target, steps).ReadAsync(batch).AsTask());

                Assert.Equal((steps, "ab!", "!"), (steps, answer, batch.Stamp));
            }
        }
    }

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    public async Task Object_ThatTheCallerReusesAtOnce_IsSentAsItWas(TargetKind target)
    {
        foreach (var steps in new[] { "get stamp", "get stamp wait", "get wait stamp", "get next stamp", "wait get stamp", "get,wait,get stamp" })
        {
            Assert.Equal((steps, "ab!"), (steps, await StartAndReuseAsync(Client(target, steps))));
        }
    }

    [Fact]
    public async Task Filter_SeesMembersThatDoNotTravel_AndItsNestedKeysReachTheCaller()
    {
        var client = _d.Channel(TargetKind.Address, static o => o.AddFilter(new RpcInlineFilter(static (call, next) =>
        {
            var batch = (Batch)call.Request!;
            batch.Stamp = batch.Local;
            batch.Headers.TryAdd("key", "1");
            batch.Parts[0].Position = 7;
            batch.Parts.Reverse();
            return next(call);
        }))).CreateClient<IRows>();
        var sent = new Batch { Rows = "ab".Select(static c => $"{c}"), Local = "!", Parts = [new() { Position = 1 }, new() { Position = 2 }] };

        Assert.Equal("ab!", await _d.RunAsync(() => client.ReadAsync(sent).AsTask()));
        Assert.Equal("1", sent.Headers["key"]);
        Assert.Equal([2, 7], sent.Parts.Select(static part => part.Position));
    }

    [Theory]
    [InlineData("remove", "! 2 card=4111 1 1 1")]
    [InlineData("insert", "! 9,1,2 card=4111 1 1 1")]
    [InlineData("replace", "! 9,2 card=4111 1 1 1")]
    [InlineData("mask", "! 1,2 card=**** 1 1 1")]
    [InlineData("drop", "! 1,2  1 1 1")]
    [InlineData("nested", "! 1,2 card=4111 9 9 9")]
    [InlineData("rename", "! 1,2 pan=1 1 1 1")]
    [InlineData("other spelling", " 1,2 card=4111 1 1 1")]
    [InlineData("new list", " 1,2 card=4111 1 1 1")]
    [InlineData("grow set", " 1,2 card=4111 1 1 1")]
    public async Task Changes_OfAFilter_ReachTheCallerWholeOrNotAtAll(string change, string expected)
    {
        var client = ClientWith(batch =>
        {
            batch.Stamp = "!";
            Changes[change](batch);
        });
        Cursor[] parts = [new() { Position = 1 }, new() { Position = 2 }];
        var sent = new Batch
        {
            Parts = [.. parts],
            Headers = new(StringComparer.OrdinalIgnoreCase) { ["card"] = "4111" },
            Named = { ["a"] = new() { Position = 1 } },
            Set = [new() { Position = 1 }],
            Fixed = [new() { Position = 1 }],
        };

        Assert.Equal("!", await _d.RunAsync(() => client.ReadAsync(sent).AsTask()));

        var positions = string.Join(',', sent.Parts.Select(static part => part.Position));
        var headers = string.Join(',', sent.Headers.Select(static h => $"{h.Key}={h.Value}"));
        Assert.Equal(expected, $"{sent.Stamp} {positions} {headers} {sent.Named["a"].Position} {sent.Set.Single().Position} {sent.Fixed[0].Position}");
        Assert.Same(parts[1], sent.Parts[^1]);
        Assert.Equal(1, parts[0].Position);
    }

    [Fact]
    public async Task Change_ThatAFilterUndoes_GivesTheCallerItsOwnObjectsBack()
    {
        foreach (var (name, edit) in Edits)
        {
            var (sent, expected) = (CreateFull(), CreateFull());
            edit(expected);
            var own = ListObjects(sent);
            var during = "";
            var client = _d.Channel(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
            {
                var undo = edit((Batch)call.Request!);
                await next(call);
                during = Show(sent);
                undo();
            }))).CreateClient<IRows>();

            await _d.RunAsync(() => client.ReadAsync(sent).AsTask());

            Assert.Equal((name, Show(expected), Show(CreateFull())), (name, during, Show(sent)));
            Assert.Equal(own, ListObjects(sent), ReferenceEqualityComparer.Instance);
        }
    }

    [Theory]
    [InlineData("get wait stamp")]
    [InlineData("wait get stamp")]
    public async Task Object_ThatTheCallerHasChangedInAnyWay_GetsNoStamp(string steps)
    {
        var client = Client(TargetKind.Address, steps);
        foreach (var (name, edit) in Edits)
        {
            var (sent, expected) = (CreateFull(), CreateFull());
            edit(expected);

            var answer = await _d.RunAsync(() =>
            {
                var call = client.ReadAsync(sent).AsTask();
                edit(sent);
                return call;
            });

            Assert.Equal((name, "a!", Show(expected)), (name, answer, Show(sent)));
        }
    }

    [Fact]
    public async Task Key_OfAnOrderThatIsSentAgainMeanwhile_Stays()
    {
        var count = 0;
        var client = _d.Channel(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter(async (call, next) =>
        {
            var batch = (Batch)call.Request!;
            batch.Stamp ??= $"{++count}";
            batch.Headers["attempt"] = $"{++count}";
            await next(call);
            batch.Headers["done"] = "yes";
        }))).CreateClient<IRows>();
        var sent = new Batch();

        var answers = await _d.RunAsync(() => Task.WhenAll(client.ReadAsync(sent).AsTask(), client.ReadAsync(sent).AsTask()));

        Assert.Equal(["1", "1"], answers);
        Assert.Equal(("1", "3", "yes"), (sent.Stamp, sent.Headers["attempt"], sent.Headers["done"]));
    }

    [Fact]
    public async Task Undo_AfterChangesByTheCaller_KeepsItsItemsAndRestoresFieldsTogether()
    {
        var client = _d.Channel(TargetKind.Address, static o => o.AddFilter(new RpcInlineFilter(static async (call, next) =>
        {
            var batch = (Batch)call.Request!;
            var undo = Edits["new item"](batch) + Edits["text"](batch) + Edits["bytes"](batch);
            await next(call);
            undo();
        }))).CreateClient<IRows>();
        var sent = CreateFull();

        await _d.RunAsync(() =>
        {
            var call = client.ReadAsync(sent).AsTask();
            sent.Parts.Add(new() { Position = 3 });
            sent.Data = [5];
            return call;
        });

        Assert.Equal([1, 2, 3], sent.Parts.Select(static part => part.Position));
        Assert.Equal((null, 1), (sent.Stamp, (int)sent.Data.Single()));
    }

    [Fact]
    public async Task Dates_ThatAFilterSorts_KeepTheirKind()
    {
        var sent = new Batch { Times = [new(2026, 2, 1), new(2026, 1, 1, 0, 0, 0, DateTimeKind.Local)] };

        await _d.RunAsync(() => ClientWith(static batch => batch.Times.Sort()).ReadAsync(sent).AsTask());

        Assert.Equal([DateTimeKind.Local, DateTimeKind.Unspecified], sent.Times.Select(static time => time.Kind));
    }

    [Fact]
    public async Task Entries_InAnotherOrder_GetTheirOwnChanges()
    {
        var client = ClientWith(static batch => batch.Concurrent!.ToList().ForEach(static e => e.Value.Position = int.Parse(e.Key)));
        var sent = new Batch { Concurrent = new(concurrencyLevel: 1, capacity: 1000) };
        Enumerable.Range(1, 20).ToList().ForEach(i => sent.Concurrent[$"{i}"] = new());

        await _d.RunAsync(() => client.ReadAsync(sent).AsTask());

        Assert.All(sent.Concurrent, static entry => Assert.Equal(entry.Key, $"{entry.Value.Position}"));
    }

    [Fact]
    public async Task Values_ThatDoNotTravel_SurviveEveryChange()
    {
        foreach (var (name, edit) in Edits.Where(static e => e.Key is not ("no item" or "plain item")))
        {
            var sent = CreateFull();
            sent.Main!.RowId = sent.Parts[0].RowId = 7;
            var client = ClientWith(batch =>
            {
                edit(batch);
                batch.Times.Add(DateTime.UnixEpoch);
            });

            await _d.RunAsync(() => client.ReadAsync(sent).AsTask());

            var times = name is "object" or "list" or "item" ? 1 : 2;
            Assert.Equal((name, 7, 7, times), (name, sent.Main.RowId, sent.Parts[0].RowId, sent.Times.Count));
            Assert.Equal(DateTimeKind.Local, sent.Times[0].Kind);
        }
    }

    [Fact]
    public async Task Key_ThatAFilterClearsAfterTheAnswer_IsClearedAtTheCaller()
    {
        var client = _d.Channel(TargetKind.Address, static o => o.AddFilter(new RpcInlineFilter(static async (call, next) =>
        {
            var batch = (Batch)call.Request!;
            batch.Stamp = "!";
            await next(call);
            batch.Stamp = null;
        }))).CreateClient<IRows>();
        var sent = new Batch { Parts = [new()] };

        var answer = await _d.RunAsync(() =>
        {
            var call = client.ReadAsync(sent).AsTask();
            sent.Parts[0].Position++;
            return call;
        });

        Assert.Equal("!", answer);
        Assert.Null(sent.Stamp);
    }

    [Fact]
    public async Task Iterator_ThatAFilterStores_IsReadOnce()
    {
        var reads = 0;
        var client = ClientWith(batch => batch.Rows = batch.Rows.Select(row => $"{row}{++reads}"));

        Assert.Equal("a1b2", await _d.RunAsync(() => client.ReadAsync(new Batch { Rows = ["a", "b"] }).AsTask()));
        Assert.Equal(2, reads);
    }

    [Fact]
    public async Task List_ThatAFilterChangesAfterAnAwait_IsSentWithTheChange()
    {
        List<string> rows = ["a", "b"];

        var answer = await _d.RunAsync(() => Client(TargetKind.Address, "get wait append").ReadAsync(new Batch { Rows = rows }).AsTask());

        Assert.Equal("abc", answer);
        Assert.Equal(["a", "b", "c"], rows);
    }

    [Fact]
    public async Task List_ThatTheCallerHasFilledAgain_DoesNotGetTheFiltersItem()
    {
        List<string> rows = ["a", "b"];

        var answer = await _d.RunAsync(() =>
        {
            var call = Client(TargetKind.Address, "get wait append").ReadAsync(new Batch { Rows = rows }).AsTask();
            rows.Clear();
            rows.AddRange(["x", "y"]);
            return call;
        });

        Assert.Equal("abc", answer);
        Assert.Equal(["x", "y"], rows);
    }

    [Fact]
    public async Task Object_OfSeveralCallsAtOnce_IsStampedInEach()
    {
        var client = Client(TargetKind.Address, "get wait stamp");
        var batch = new Batch { Rows = ["a"] };

        var answers = await _d.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 8).Select(_ => client.ReadAsync(batch).AsTask())));

        Assert.Equal(["a!"], answers.Distinct());
    }

    private static Action Swap<T>(T old, T value, Action<T> set)
    {
        set(value);
        return () => set(old);
    }

    private static Batch CreateFull() => new()
    {
        Rows = ["a"],
        Main = new() { Position = 1 },
        Data = [1],
        Parts = [new() { Position = 1 }, new() { Position = 2 }],
        Times = [new(2026, 1, 1, 12, 0, 0, DateTimeKind.Local)],
        Headers = { ["card"] = "4111" },
        Named = { ["a"] = new() { Position = 1 } },
    };

    private static object[] ListObjects(Batch batch) => [batch.Main!, batch.Data, batch.Parts, .. batch.Parts, .. batch.Named.Values];

    private static string Show(Batch batch) =>
        JsonSerializer.Serialize(new { batch.Stamp, batch.Main, batch.Data, batch.Parts, batch.Times, batch.Headers, batch.Named });

    private IRows ClientWith(Action<Batch> change) => _d.Channel(TargetKind.Address, o => o.AddFilter(new RpcInlineFilter((call, next) =>
    {
        change((Batch)call.Request!);
        return next(call);
    }))).CreateClient<IRows>();

    private Task<string> StartAndReuseAsync(IRows client) => _d.RunAsync(async () =>
    {
        List<string> rows = ["a", "b"];
        var batch = new Batch { Rows = rows };
        var call = client.ReadAsync(batch).AsTask();
        rows.Clear();
        batch.Stamp = "next";
        var answer = await call;
        Assert.Equal("next", batch.Stamp);
        return answer;
    });

    /// <param name="filters">The steps of each filter before it calls next. Commas separate the filters.</param>
    private IRows Client(TargetKind target, string filters) => _d.Channel(target, options =>
    {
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
                    batch = (Batch)call.Request!;
                    Assert.NotEmpty(batch.Rows);
                    break;
                case "stamp":
                    batch.Stamp = "!";
                    break;
                case "next":
                    await next(call);
                    break;
                case "append":
                    ((List<string>)batch.Rows).Add("c");
                    break;
                default:
                    await Task.Delay(TimeSpan.FromMilliseconds(10), _d.Cluster.Time);
                    break;
            }
        }

        await next(call);
    }
}
