namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>Where a handler notices that its caller has left.</summary>
internal enum Notices { Always, WhileWaiting, Never }

/// <summary>Connections or processors, for which calls wait in line. A call needs one or more turns.</summary>
internal sealed class SimulatedPool(Simulation world, int size, Notices notices, Func<SimulatedCall, double> work, int turns = 1)
{
    private readonly Queue<(SimulatedCall Call, int Turns)> _line = new();
    private int _free = size;

    public void Handle(SimulatedCall call) => Join(call, turns);

    public void Resize(int change)
    {
        _free += change;
        while (_free > 0 && _line.TryDequeue(out var next))
        {
            if (!next.Call.HasEnded)
            {
                Serve(next.Call, next.Turns);
            }
        }
    }

    private void Join(SimulatedCall call, int turnsLeft)
    {
        call.IgnoresCancellation = notices == Notices.Never;
        if (turnsLeft == 0 || (call.Outcome == Outcome.GaveUp && !call.IgnoresCancellation))
        {
            call.End();
            return;
        }

        _line.Enqueue((call, turnsLeft));
        Resize(0);
    }

    private void Serve(SimulatedCall call, int turnsLeft)
    {
        var holds = true;
        _free--;
        call.IgnoresCancellation = notices != Notices.Always;
        call.OnEnded += Release;
        world.After(work(call) / turns, () =>
        {
            Release();
            Join(call, turnsLeft - 1);
        });

        void Release()
        {
            if (holds)
            {
                holds = false;
                Resize(1);
            }
        }
    }
}
