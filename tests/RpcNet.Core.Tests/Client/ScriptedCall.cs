using System.Net;
using RpcNet.Balancing;
using RpcNet.Client.Internal;
using RpcNet.Framing;
using RpcNet.Input;
using RpcNet.Queues;
using RpcNet.Resolvers;

namespace RpcNet.Core.Tests.Client;

/// <summary>A server whose connection and answers depend on the milliseconds since the call began. A null answer is success.</summary>
internal sealed class ScriptedServer(string name)
    : RpcEndpoint(new ResolvedEndpoint(name, new IPEndPoint(IPAddress.Loopback, 1)) { Tags = TagText.Freeze([new(name, "")]) })
{
    public Func<double, Link> Connection { get; init; } = static _ => Link.Connected;

    public Func<double, RpcFaultException?> Answer { get; init; } = static _ => null;
}

/// <summary>Drives a <see cref="Failover"/> without a clock. An attempt takes 1 ms, and the first free server is picked.</summary>
internal sealed class ScriptedCall(params ScriptedServer[] servers) : IServerView
{
    public bool IsIdempotent { get; init; }

    public bool WaitsForReady { get; init; }

    /// <summary>Whether the target had a working server when the call began.</summary>
    public bool HasJustWorked { get; init; }

    public bool IsOwnServerFull { get; init; }

    /// <summary>When another call gets an answer, which ends the outage.</summary>
    public double? OtherAnswerAt { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    public CallRoute Route { get; init; }

    public int Budget { get; init; } = 10;

    public int Sends { get; private set; }

    public int Spent { get; private set; }

    public double Time { get; private set; }

    /// <summary>The attempts that had a connection.</summary>
    public List<(double Time, RpcFaultException? Answer)> Sent { get; } = [];

    public RpcFaultException? Fault { get; private set; }

    /// <summary>The server that has answered, or the status that the call has failed with.</summary>
    public string? Result { get; private set; }

    public TimeSpan? ResolveWait => null;

    public EndpointSnapshot Snapshot { get; } = new([.. servers], static _ => RpcEndpointState.Ready, static _ => null);

    public int? RecentOutage => Time - OtherAnswerAt is >= 0 and < 2000 ? 2 : HasJustWorked && Time < 2000 ? 1 : null;

    private CallTime Now => new(TimeSpan.FromMilliseconds(Time), Timeout - TimeSpan.FromMilliseconds(Time));

    public Failover CreateFailover()
    {
        var method = new RpcUnaryMethod<RpcEmpty, RpcEmpty>("tests", "Run", RpcMarshaller.Empty, RpcMarshaller.Empty, IsIdempotent);
        var traits = new CallTraits(method, Timeout, MaxAttempts: 4, WaitsForReady)
        {
            Route = Route,
            IsOwnServerFull = () => IsOwnServerFull,
            WaitsAnywhere = true,
            RestartTimeout = TimeSpan.FromSeconds(10),
        };
        return new Failover(traits, this, new RandomSource(1));
    }

    public ScriptedCall Run()
    {
        var failover = CreateFailover();
        ScriptedServer? kept = null;
        for (var steps = 0; Result is null; steps++)
        {
            Assert.True(steps < 10_000, "The call spins.");
            servers.Where(s => s.Connection(Time) is not (Link.Connecting or Link.Silent)).ToList()
                .ForEach(failover.OnConnectingEnded);
            var server = kept ?? servers.FirstOrDefault(s => !failover.Excluded.Contains(s));
            var step = failover.Slots.Route is { } line
                ? WaitInLine(failover, line, out server)
                : failover.Next(server is null ? null : new Candidate(server, server.Connection(Time)), Now);
            Sends += step.Kind == StepKind.Send ? 1 : 0;
            step = step.Kind is StepKind.Send or StepKind.SendIfConnected ? Send(failover, server!) ?? step : step;
            Assert.NotEmpty(step.Reason);
            kept = step.Kind == StepKind.WaitForCandidate ? server : null;
            Time = Math.Min(Time + Math.Ceiling(step.Duration.TotalMilliseconds), Timeout.TotalMilliseconds);
            Fault = step.Fault;
            Result ??= Fault?.Status.ToString();
        }

        return this;
    }

    public bool IsConnected(RpcEndpoint server) => ((ScriptedServer)server).Connection(Time) == Link.Connected;

    public TimeSpan? LastCrash { get; init; }

    public TimeSpan? FailingSince(RpcEndpoint server) => null;

    public bool MayShareAddress(RpcEndpoint server) => true;

    public bool MayBeCutOff { get; init; }

    public bool IsSteady(RpcEndpoint server) => IsConnected(server);

    public bool Lacks(RpcEndpoint server, RpcMethod method) => RetryPolicy.IsUnknownMethod(((ScriptedServer)server).Answer(Time));

    public List<RpcEndpoint> FindShunned(in CallRoute route, RpcMethod method) => [];

    public bool TakesAsks(RpcEndpoint server, RpcMethod method) => false;

    public bool HasLine(RpcEndpoint server, RpcMethod method) => false;

    public bool HasRoom(RpcEndpoint[] excluded) => servers.Except(excluded).Any();

    public RpcFaultException CreateShortageFault(RpcEndpoint[] excluded) =>
        new(RpcStatusCode.Unavailable, "No server is left.") { MayHaveExecuted = false, Origin = FaultOrigin.Local };

    /// <summary>Stands in for the line: a server that no longer answers with a ticket makes an offer.</summary>
    private Step WaitInLine(Failover failover, LineRoute line, out ScriptedServer? server)
    {
        server = null;
        LineTurn? turn = null;
        while (turn is null && Now.Remaining > TimeSpan.Zero)
        {
            Time += 250;
            var reachable = Array.ConvertAll(line.FindReachable(this), static s => new LineServer(s, TakesAsks: true));
            var offering = Array.Find(reachable, s => ((ScriptedServer)s.Endpoint).Answer(Time) is not { SlotTicket: < 0 });
            server = (ScriptedServer?)offering.Endpoint;
            if (server is not null || reachable.Length == 0)
            {
                turn = new LineTurn(server is null ? TurnKind.Stranded : TurnKind.Offer, offering, Offer: -1) { Servers = reachable };
            }
        }

        return failover.OnTurn(turn, hasAttempt: server is not null, Now);
    }

    private Step? Send(Failover failover, ScriptedServer server)
    {
        var fault = IsConnected(server) ? server.Answer(Time) : Faults.Unreachable("Cannot connect.");
        if (IsConnected(server))
        {
            Sent.Add((Time++, fault));
        }

        if (fault is null)
        {
            Result = server.EndpointId;
            return null;
        }

        if (fault.SlotTicket != SlotTickets.None)
        {
            return failover.OnTicket(server, SlotTicket.Read(fault.SlotTicket, fault.SlotTerms), sent: null);
        }

        if (failover.Slots.OnFault(server, fault, isCommitted: false) is { } back)
        {
            return back;
        }

        var attempt = new FailedAttempt(server, fault);
        var decision = failover.Judge(attempt, isCommitted: false, Now);
        Spent += decision.Cost == RetryCost.Budget ? 1 : 0;
        return failover.Continue(attempt, decision, isPaid: Spent <= Budget, Now);
    }
}
