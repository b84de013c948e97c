using RpcNet.Balancing;
using RpcNet.Client.Internal;
using RpcNet.Framing;
using RpcNet.Server.Internal;
using RpcNet.Transports;
using static RpcNet.RpcStatusCode;

namespace RpcNet.Core.Tests.Client;

/// <summary>The rows come from the tables of failover.md. A row that has no case here fails.</summary>
public sealed class FailoverTests
{
    private static readonly RpcFaultException Busy = Fault(ResourceExhausted);
    private static readonly RpcFaultException NoMemory = Fault(ResourceExhausted, origin: FaultOrigin.Backpressure);
    private static readonly RpcFaultException FullBudget = NoMemory.Restate(Faults.FullBudget, mayHaveExecuted: false);
    private static readonly RpcFaultException NoSlot = new(ResourceExhausted, "Wait.") { MayHaveExecuted = false, SlotTicket = -1 };
    private static readonly RpcFaultException Lost = Faults.Unavailable("Lost.", mayHaveExecuted: true);
    private static readonly RpcFaultException Stopping = ServerGate.CreateClosedFault(Faults.ShuttingDown);
    private static readonly RpcFaultException GoneAway = Faults.Unavailable(Faults.ShuttingDown, mayHaveExecuted: false);

    /// <summary>By the start of their row: first servers with which it happens.</summary>
    private static readonly Dictionary<string, ScriptedServer[]> Events = new()
    {
        ["The server can't be reached"] = [Until(double.MaxValue, Link.Down), Failing(Fault(Unavailable)), Failing(Stopping)],
        ["Connecting takes longer"] = [Until(251, Link.Connecting), Until(1, Link.Silent)],
        ["The server doesn't know the method"] = [Failing(Fault(Unimplemented))],
        ["The server's [slots]"] = [Failing(NoSlot)],
        ["A limit refused"] = [Failing(Busy)],
        ["The server has no memory"] = [Failing(NoMemory), Failing(FullBudget)],
        ["The service [refused"] = [Failing(Busy)],
        ["The connection was lost"] = [Failing(Lost)],
        ["The service answered with the status"] = [Failing(Fault(Unavailable, hasRun: true))],
        ["The service answered with any other"] =
            [.. Enum.GetValues<RpcStatusCode>().Except([Ok, Unavailable]).Select(static s => Failing(Fault(s, hasRun: true)))],
        ["The request is too large"] =
            [Failing(Fault(ResourceExhausted, origin: FaultOrigin.Local)), Failing(Fault(DeadlineExceeded)), Failing(Fault(Cancelled))],
    };

    /// <summary>By the start of their row: calls, how they end, and between which milliseconds. Pauses vary by 20 %.</summary>
    private static readonly Dictionary<string, (ScriptedCall Call, string Result, int From, int To)[]> LastHopes = new()
    {
        ["found all slots in use"] =
        [
            (new(Failing(NoSlot), Failing(NoSlot, until: 20_000)) { Budget = 0 }, "a", 20_000, 20_251),
            (new(Failing(NoSlot), Failing(Busy, until: 20_000)) { Budget = 0 }, "a", 20_000, 25_051),
            (new(Failing(NoSlot), Until(20_000, Link.Down)), "a", 20_000, 25_051),
            (new([.. Enumerable.Range(0, 16).Select(static _ => Failing(NoSlot)), new("b")]), "b", 200, 520),
            (new(Failing(NoSlot)), "DeadlineExceeded", 30_000, 30_000),
        ],
        ["finds only [silent servers]"] =
        [
            (new(Until(20_000, Link.Silent)), "a", 20_000, 21_000),
            (new(Until(double.MaxValue, Link.Down), Until(20_000, Link.Silent)), "a", 20_000, 21_000),
            (new(Until(20_000, Link.Down)) { MayBeCutOff = true }, "a", 20_000, 20_051),
            (new(Until(double.MaxValue, Link.Silent)), "DeadlineExceeded", 30_000, 30_000),
        ],
        ["lost its connection"] =
        [
            (Reconnecting(900, TransportError.ConnectionAborted), "a", 900, 951),
            (Reconnecting(1100, TransportError.ConnectionAborted), "Unavailable", 1000, 1051),
            (Reconnecting(200, TransportError.ConnectionIdle), "a", 200, 251),
            (Reconnecting(400, TransportError.ConnectionIdle), "Unavailable", 250, 301),
        ],
        ["is idempotent"] =
        [
            (new(Failing(Busy, until: 1)) { IsIdempotent = true }, "a", 40, 62),
            (new(Failing(Fault(Unavailable, hasRun: true), until: 100)) { IsIdempotent = true }, "a", 120, 183),
            (new(Failing(Busy)) { IsIdempotent = true }, "ResourceExhausted", 280, 424),
            (new(Failing(Busy)) { IsIdempotent = true, Budget = 0 }, "ResourceExhausted", 1, 1),
            (new(Failing(Busy)), "ResourceExhausted", 1, 1),
        ],
        ["found no memory"] =
        [
            (new(Failing(NoMemory, until: 20_000)), "a", 20_000, 21_201),
            (new(Failing(NoMemory)), "DeadlineExceeded", 30_000, 30_000),
            (new(Failing(FullBudget, until: 20_000)) { Budget = 0 }, "a", 20_000, 24_001),
            (new(Failing(FullBudget)), "ResourceExhausted", 27_600, 29_999),
            (new(Failing(FullBudget)) { IsOwnServerFull = true }, "ResourceExhausted", 2000, 3201),
        ],
        ["wasn't taken by any server"] =
        [
            (new(Until(1900, Link.Down)) { HasJustWorked = true }, "a", 1900, 1951),
            (new(Until(2100, Link.Down)) { HasJustWorked = true }, "Unavailable", 2000, 2050),
            (new() { HasJustWorked = true, Timeout = TimeSpan.FromSeconds(1) }, "Unavailable", 500, 550),
            (new(Failing(Fault(Unimplemented))) { HasJustWorked = true }, "Unimplemented", 1, 1),
            (new(Until(300, Link.Down)) { HasJustWorked = true, OtherAnswerAt = 10 }, "a", 300, 351),
            (new() { HasJustWorked = true, OtherAnswerAt = 10 }, "Unavailable", 2010, 2060),
            (new(Failing(Fault(Unavailable))) { HasJustWorked = true, OtherAnswerAt = 10 }, "Unavailable", 50, 55),
            (new(Until(10, Link.Down)), "Unavailable", 0, 0),
            (new(Failing(Stopping, until: 1900)), "a", 1900, 1952),
            (new(Failing(GoneAway, until: 1900)), "a", 1900, 1952),
            (new(Failing(Stopping)), "Unavailable", 2000, 2052),
            (new(Failing(Stopping)) { Timeout = TimeSpan.FromSeconds(1) }, "Unavailable", 500, 552),
            (Redialing(GoneAway, Link.Connecting, until: 3000), "a", 3000, 3601),
            (Redialing(Stopping, Link.Down, until: 1900), "a", 1900, 1952),
            (Redialing(GoneAway, Link.Down, until: double.MaxValue), "Unavailable", 2000, 2052),
        ],
        ["has [`WaitForReady`]"] =
        [
            (new(Until(20_000, Link.Down)) { WaitsForReady = true }, "a", 20_000, 20_051),
            (new() { WaitsForReady = true }, "DeadlineExceeded", 30_000, 30_000),
        ],
    };

    public static TheoryData<string, string, string, string> SentAgain { get; } =
        new(Table("## Which calls are sent again").Select(static cells => (cells[0], cells[1], cells[2], cells[3])));

    public static TheoryData<string> NoOtherServer { get; } = new(Table("## When no other server is left").Select(static c => c[0]));

    [Theory]
    [MemberData(nameof(SentAgain))]
    public void Call_WithAnotherServer_DoesWhatTheTableSays(string what, string idempotent, string other, string counts)
    {
        foreach (var first in Events.Single(e => what.StartsWith(e.Key, StringComparison.Ordinal)).Value)
        {
            foreach (var (isIdempotent, expected) in new[] { (true, idempotent), (false, other) })
            {
                var call = new ScriptedCall(first, new ScriptedServer("b")) { IsIdempotent = isIdempotent }.Run();

                Assert.Equal(expected == "sent again" ? "b" : first.Answer(0)!.Status.ToString(), call.Result);
                Assert.Equal(expected == "sent again" && counts == "yes" ? 1 : 0, call.Spent);
                Assert.True(!expected.Contains("`MayHaveExecuted` is true", StringComparison.Ordinal) || call.Fault!.MayHaveExecuted);
            }
        }
    }

    [Theory]
    [InlineData(true, false, true, false, true)]
    [InlineData(false, false, true, false, false)]
    [InlineData(true, true, true, false, false)]
    [InlineData(true, false, false, false, false)]
    [InlineData(true, false, true, true, false)]
    public void Attempt_AtASilentServer_MovesOnlyIfItMayRunAgainElsewhere(
        bool isIdempotent, bool isCommitted, bool hasAttemptsLeft, bool isSticky, bool moves)
    {
        var silent = Until(double.MaxValue, Link.Silent);
        var method = new RpcUnaryMethod<RpcEmpty, RpcEmpty>("tests", "Run", RpcMarshaller.Empty, RpcMarshaller.Empty, isIdempotent);
        var attempt = new StuckAttempt(method, isCommitted, hasAttemptsLeft, isSticky ? silent : null);

        Assert.Equal(moves, Failover.Moves(attempt, new ScriptedCall(silent, new ScriptedServer("b"))));
        Assert.False(Failover.Moves(attempt, new ScriptedCall(silent, Failing(Fault(Unimplemented)))));
    }

    [Theory]
    [MemberData(nameof(NoOtherServer))]
    public void Call_WithoutAnotherServer_DoesWhatTheTableSays(string what) =>
        Assert.All(LastHopes.Single(e => what.StartsWith(e.Key, StringComparison.Ordinal)).Value, static row =>
        {
            Assert.Equal(row.Result, row.Call.Run().Result);
            Assert.InRange(row.Call.Time, row.From, row.To);
        });

    [Theory]
    [InlineData(30_000, "a", 251)]
    [InlineData(200, "b", 101)]
    public void Call_WhileConnecting_WaitsAtMostHalfOfItsTime(int timeout, string result, double time)
    {
        var call = new ScriptedCall(Until(250, Link.Connecting), new("b")) { Timeout = TimeSpan.FromMilliseconds(timeout) }.Run();

        Assert.Equal((result, time), (call.Result, call.Time));
    }

    [Fact]
    public void Call_WithoutADeadline_WaitsForMemoryAHundredSeconds()
    {
        var wait = new MemoryWait(default);
        var time = TimeSpan.Zero;
        for (var i = 0; i < 30 && wait.FindPause(TimeSpan.FromSeconds(1), new CallTime(time, Remaining: null)) is { } pause; i++)
        {
            time += pause;
        }

        Assert.InRange(time.TotalSeconds, 98, 100);
    }

    /// <summary>Watchers of the cluster see this message, and a service's text can hold its users' data.</summary>
    [Fact]
    public void Deadline_WhileWaitingForABusyServer_NamesItsStatusButNotItsText()
    {
        var fault = new ScriptedCall(Failing(NoMemory)).Run().Fault!;

        Assert.EndsWith("passed while waiting for a server. The last attempt failed with ResourceExhausted.", fault.Message);
        Assert.Same(NoMemory, fault.InnerException);
    }

    [Fact]
    public void Call_WhateverItsServersDo_EndsAndRunsNoMoreOftenThanAllowed()
    {
        RpcFaultException?[] answers =
        [
            null, Busy, NoSlot, NoMemory, Lost, Faults.Unavailable("Unsent.", mayHaveExecuted: false),
            Fault(Unavailable), Fault(Unavailable, hasRun: true), Fault(Unimplemented),
        ];
        for (var seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            var servers = Enumerable.Range(0, random.Next(5)).Select(i => new ScriptedServer($"s{i}")
            {
                Connection = Changing<Link>(random, [Link.Connected, .. Enum.GetValues<Link>()]),
                Answer = Changing(random, answers),
            });
            var call = new ScriptedCall([.. servers])
            {
                IsIdempotent = random.Next(2) == 0,
                WaitsForReady = random.Next(2) == 0,
                HasJustWorked = random.Next(2) == 0,
                Route = seed % 3 == 0 ? DrawRoute(random) : default,
                Timeout = TimeSpan.FromMilliseconds(random.Next(1, 4000)),
            }.Run();

            var runs = call.Sent.Count(static s => s.Answer is not { MayHaveExecuted: false });
            Assert.True(runs <= (call.IsIdempotent ? 4 : 1), $"Seed {seed} has {runs} runs.");
            Assert.True(call.Fault is null || call.Fault.MayHaveExecuted == (runs > 0), $"Seed {seed} has a wrong MayHaveExecuted.");
            Assert.True(call.Sent.TrueForAll(s => s.Time < call.Timeout.TotalMilliseconds), $"Seed {seed} sends too late.");
        }
    }

    [Fact]
    public void Route_WhoseServersComeAndGo_NeverFailsACallThatAnotherServerCanTake()
    {
        RpcFaultException?[] answers =
        [
            null, Fault(RpcStatusCode.Unavailable), Fault(RpcStatusCode.Unimplemented),
            Fault(RpcStatusCode.Unavailable, origin: FaultOrigin.Connection), Faults.CannotForward("s"),
        ];
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var servers = Enumerable.Range(0, random.Next(1, 5)).Select(i =>
            {
                var link = Changing<Link>(random, [Link.Connected, .. Enum.GetValues<Link>()]);
                return new ScriptedServer($"s{i}") { Connection = t => t < 5000 ? link(t) : Link.Down, Answer = Changing(random, answers) };
            });

            var call = new ScriptedCall([.. servers, new ScriptedServer("healthy")]) { Route = DrawRoute(random) }.Run();

            Assert.True(call.Fault is null, $"Seed {seed} fails with {call.Fault?.Message}");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Call_ThatWaitsForASlot_IsNotEndedByAServerThatCannotTakeIt(bool hasUser)
    {
        var ticket = new RpcFaultException(RpcStatusCode.ResourceExhausted, "Full.") { MayHaveExecuted = false, SlotTicket = -5 };
        var old = new ScriptedServer("b") { Answer = _ => hasUser ? Faults.CannotForwardUser("b") : Faults.CannotForward("b") };

        Assert.Equal("a", new ScriptedCall(Failing(ticket, until: 1000), old).Run().Result);
    }

    [Fact]
    public void Call_OneServerConnectsSlowlyAndTheOtherIsDown_IsSentOnce()
    {
        var call = new ScriptedCall(Until(600, Link.Connecting), new ScriptedServer("b") { Connection = static _ => Link.Down }).Run();

        Assert.Equal(("a", 1), (call.Result, call.Sends));
    }

    [Fact]
    public void Hedge_WithoutASecondServer_BeginsNoOutage()
    {
        var server = new ScriptedServer("a");
        var failover = new ScriptedCall(server) { IsIdempotent = true, HasJustWorked = true }.CreateFailover();
        failover.Next(new Candidate(server, Link.Connected), default);
        failover.OnHedged();

        var step = failover.Next(candidate: null, default);

        Assert.Equal(StepKind.Fail, step.Kind);
        Assert.False(step.IsOutage);
    }

    private static CallRoute DrawRoute(Random random) => new(
        $"key-{random.Next()}",
        random.Next(3) == 0 ? null : new CanaryRule("", static tags => tags.ContainsKey("s0") || tags.ContainsKey("s1"), 50, Header: null),
        IsCanary: random.Next(2) == 0,
        IsSticky: random.Next(2) == 0);

    private static Func<double, T> Changing<T>(Random random, T[] choices)
    {
        var phases = random.GetItems(choices, 4);
        var length = random.Next(1, 700);
        return time => phases[(int)(time / length) % phases.Length];
    }

    private static IEnumerable<string[]> Table(string heading) =>
        File.ReadLines(Path.Combine(Repository.Root, "docs", "call-services", "failover.md"))
            .SkipWhile(line => line != heading).Skip(4).TakeWhile(static line => line.StartsWith('|'))
            .Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..]);

    private static RpcFaultException Fault(RpcStatusCode status, bool hasRun = false, FaultOrigin origin = FaultOrigin.Server) =>
        new(status, "Failed.") { MayHaveExecuted = hasRun, Origin = origin };

    private static ScriptedServer Failing(RpcFaultException fault, double until = double.MaxValue) =>
        new("a") { Answer = time => time < until ? fault : null };

    private static ScriptedServer Until(double end, Link link) => new("a") { Connection = time => time < end ? link : Link.Connected };

    private static ScriptedCall Redialing(RpcFaultException first, Link link, double until) => new(new ScriptedServer("a")
    {
        Connection = time => time > 0 && time < until ? link : Link.Connected,
        Answer = time => time > 0 ? null : first,
    });

    private static ScriptedCall Reconnecting(double backAt, TransportError error) => new(new ScriptedServer("a")
    {
        Connection = time => time > 0 && time < backAt ? Link.Connecting : Link.Connected,
        Answer = time => time > 0 ? null : Faults.Unavailable("Lost.", mayHaveExecuted: false, new TransportException(error, "lost")),
    });
}
