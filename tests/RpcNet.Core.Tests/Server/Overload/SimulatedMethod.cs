using RpcNet.Queues;
using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>A handler behind a controller.</summary>
internal sealed class SimulatedMethod : IOverloadObserver
{
    private readonly Simulation _world;
    private readonly Action<SimulatedCall> _handler;
    private readonly MethodLoad _load = new();
    private readonly OverloadController? _controller;
    private bool _isTicking;

    public SimulatedMethod(Simulation world, Action<SimulatedCall> handler, bool isStream = false, bool isControlled = true)
    {
        _world = world;
        _handler = handler;
        if (isControlled && world.Rules is { } rules)
        {
            _controller = new OverloadController(_load, isStream, this, rules);
        }
    }

    public Func<double> PoolDelay { get; init; } = () => 0;

    private TimeSpan Now => TimeSpan.FromSeconds(_world.Now);

    public void Receive(SimulatedCall call, double patience, bool cancels)
    {
        _load.AddInFlight(1);
        var span = new CallSpan(Now, cancels ? CallSpan.Never : TimeSpan.FromSeconds(patience));
        var answersBefore = _load.Answers;
        OverloadEntry? entry = null;
        call.OnEnded += () =>
        {
            var waited = TimeSpan.FromSeconds(Math.Min((Now - span.Start).TotalSeconds, patience));
            Report(entry, new CallEnd(OutcomeOf(call, overrun: Now - span.Start - waited), waited, span.Timeout, answersBefore) { PoolDelay = TimeSpan.FromSeconds(PoolDelay()) });
        };
        _world.After(patience, () =>
        {
            call.Tell(Outcome.GaveUp);
            if (!call.IgnoresCancellation)
            {
                call.End();
            }
        });
        if (_controller is null or { State: OverloadState.Off })
        {
            _handler(call);
            return;
        }

        call.WasHeld = true;
        entry = new OverloadEntry(call.Caller, span, starts =>
        {
            call.WasHeld = !starts || Now > span.Start;
            _world.After(0, () => Continue(call, starts));
        });
        _controller.Enter(entry, Now);
    }

    public void OnTrial(OverloadEvidence evidence, int limit) => _world.Log.Add((_world.Now, (evidence, limit)));

    public void OnChanged(LimitChange change) => _world.Log.Add((_world.Now, change));

    public void OnNoTrial(OverloadEvidence evidence, OverloadRules objections) => _world.Warnings.Add(objections);

    private static CallOutcome OutcomeOf(SimulatedCall call, TimeSpan overrun) => call.Outcome switch
    {
        Outcome.GaveUp => overrun > OverloadController.ShortestCall ? CallOutcome.FinishedLate : CallOutcome.GivenUp,
        Outcome.Refused => CallOutcome.Refused,
        _ => CallOutcome.Answered,
    };

    private void Continue(SimulatedCall call, bool starts)
    {
        if (!starts)
        {
            call.End(Outcome.Refused);
        }
        else if (!call.HasEnded)
        {
            _handler(call);
        }
    }

    private void Report(OverloadEntry? entry, CallEnd end)
    {
        _controller?.Leave(entry, end, Now);
        _load.AddInFlight(-1);
        KeepTicking();
    }

    private void KeepTicking()
    {
        if (!_isTicking && _controller?.TickInterval is { } interval)
        {
            _isTicking = true;
            _world.After(interval.TotalSeconds, () =>
            {
                _isTicking = false;
                _controller.Advance(Now);
                KeepTicking();
            });
        }
    }
}
