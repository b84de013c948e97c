using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>A handler behind a controller.</summary>
internal sealed class SimulatedMethod
{
    private readonly Simulation _world;
    private readonly Action<SimulatedCall> _handler;
    private readonly OverloadController _controller;
    private int _inFlight;
    private int _ungated;
    private bool _isTicking;

    public SimulatedMethod(Simulation world, Action<SimulatedCall> handler)
    {
        _world = world;
        _handler = handler;
        _controller = new OverloadController(mayProbe: true, () => _ungated, world.LastTrial);
    }

    public bool IsControlled { get; init; } = true;

    public Func<double> PoolDelay { get; init; } = () => 0;

    public void Receive(SimulatedCall call, double patience, bool cancels)
    {
        var crowd = ++_inFlight;
        var timeout = cancels ? double.PositiveInfinity : patience;
        var entry = _controller.Cause is null
            ? null
            : new OverloadEntry(call.Caller, timeout, starts => _world.After(0, () => Continue(call, starts)));
        call.OnEnded += () => Report(entry, new CallEnd(_world.Now - call.ArrivedAt, crowd, timeout)
        {
            GaveUp = call.Outcome == Outcome.GaveUp ? patience : null,
            IsAnswered = call.Outcome == Outcome.Answered,
        });
        _world.After(patience, () =>
        {
            call.Tell(Outcome.GaveUp);
            if (!call.IgnoresCancellation)
            {
                call.End();
            }
        });
        if (entry is null)
        {
            _ungated++;
            _handler(call);
        }
        else
        {
            _controller.OnArrived(_world.Now, entry);
        }
    }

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
        _inFlight--;
        _ungated -= entry is null ? 1 : 0;
        if (_world.IsControlled && IsControlled)
        {
            _controller.OnEnded(_world.Now, entry, end.WithPoolDelay(PoolDelay()));
            KeepTicking();
        }
    }

    private void KeepTicking()
    {
        if (!_isTicking && _controller.Cause is { } cause)
        {
            _isTicking = true;
            _world.After(cause.Patience / 16, () =>
            {
                _isTicking = false;
                _controller.Advance(_world.Now);
                KeepTicking();
            });
        }
    }
}
