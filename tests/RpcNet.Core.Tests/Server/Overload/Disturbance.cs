namespace RpcNet.Core.Tests.Server.Overload;

internal enum Shape { Hang, Freeze, BlackHole, Step, Ramp, Triangle, Fade, Flapping, Waves, Partial, Surge, SlowSurge, NetworkOutage }

/// <summary>Draws a healthy service, and something that disturbs it for a while. Times are multiples of the patience.</summary>
internal sealed class Disturbance
{
    private readonly Shape _shape;
    private readonly double _patience;
    private readonly double _rate;
    private readonly double _latency;
    private readonly double _spread;
    private readonly bool _hasTail;
    private readonly double _cheap;
    private readonly int? _pool;
    private readonly Notices _notices;
    private readonly double _start;
    private readonly double _length;
    private readonly double _factor;
    private readonly double _period;

    /// <param name="aftermath">How long the service is well afterwards.</param>
    public Disturbance(Simulation world, int aftermath)
    {
        World = world;
        _shape = world.OneOf(Enum.GetValues<Shape>());
        _patience = world.OneOf(0.5, 2, 10);
        _rate = world.Scale(5, 400);
        _latency = world.OneOf(world.Between(0.01, 0.9), world.Scale(0.01, 0.9));
        _spread = world.OneOf(0, world.Between(0, 1), world.Between(0, 0.3));
        _hasTail = world.OneOf(false, true);
        _cheap = world.OneOf(0, 0, world.Between(0, 0.6));
        _pool = world.OneOf<int?>(null, null, (int)Math.Ceiling(_rate * _latency / world.Between(0.2, 0.8)));
        _notices = world.OneOf(Notices.Always, Notices.Always, Notices.WhileWaiting, Notices.Never);
        _start = world.Between(0, 20);
        _length = world.Scale(0.3, 30);
        _factor = world.OneOf(world.Between(1.5, 5), world.Scale(0.9, 5) / _latency);
        _period = world.Scale(1, 8);
        var cancels = world.OneOf(false, true);
        var isRegular = world.OneOf(false, true);
        var method = new SimulatedMethod(world, CreateHandler(), isStream: world.OneOf(false, true));
        world.Repeat(_rate / _patience, 0, (End + aftermath) * _patience, Call, isRegular);
        if (_shape is Shape.Surge or Shape.SlowSurge)
        {
            world.Repeat(world.Between(0.5, 5) * _rate / _patience, _start * _patience, End * _patience, Call, isRegular);
        }

        world.Run();

        void Call()
        {
            var transit = _shape == Shape.NetworkOutage && IsDisturbed ? End - Now : 0;
            world.After(transit * _patience, () => world.Call(method, Math.Max(0, 1 - transit) * _patience, cancels));
        }
    }

    public Simulation World { get; }

    public double Rate => _rate;

    /// <summary>How long after the disturbance the last call arrived that was refused or delayed.</summary>
    public double LastHeld => World.Calls.FindLast(static c => c.WasHeld)?.ArrivedAt / _patience - End ?? 0;

    /// <summary>For how long after the disturbance most calls kept failing, as they do behind the backlog of a pool.</summary>
    public double Recovery => World.Calls.Where(c => c.ArrivedAt / _patience > End && c.Choice >= _cheap && _pool is not null)
        .GroupBy(c => (int)((c.ArrivedAt / _patience) - End))
        .TakeWhile(static calls => 2 * calls.Count(static c => c.Outcome == Outcome.Answered) < calls.Count()).Count();

    private double End => _start + _length;

    private double Now => World.Now / _patience;

    private bool IsDisturbed => Now >= _start && Now < End;

    public override string ToString() =>
        $"{_shape} x{_factor:0.0} from {_start:0.0} to {End:0.0}, patience {_patience}, rate {_rate:0}, "
        + $"latency {_latency:0.00}±{_spread:0.00}{(_hasTail ? " with a tail" : "")}, cheap {_cheap:0.00}, pool {_pool}, {_notices}";

    private Action<SimulatedCall> CreateHandler()
    {
        var pool = new SimulatedPool(World, _pool ?? int.MaxValue, _notices, call => _patience * Work(call));
        return call =>
        {
            if (call.Choice < _cheap)
            {
                World.After(_patience / 200, () => call.End());
            }
            else
            {
                pool.Handle(call);
            }
        };
    }

    private double Work(SimulatedCall call)
    {
        var work = _latency * (1 + (_spread * (_hasTail ? -Math.Log(1 - call.Size) - 1 : (2 * call.Size) - 1)));
        if (_shape == Shape.Freeze && Now < End && Now + work > _start)
        {
            return End - Now;
        }

        var progress = (Now - _start) / _length;
        var phase = (Now - _start) / _period % 1;
        return !IsDisturbed ? work : _shape switch
        {
            Shape.Hang => work + End - Now,
            Shape.BlackHole => 10,
            Shape.Step or Shape.SlowSurge => Slowed(1),
            Shape.Ramp => Slowed(progress),
            Shape.Triangle => Slowed(1 - Math.Abs((2 * progress) - 1)),
            Shape.Fade => Slowed(1 - progress),
            Shape.Flapping => Slowed(phase < 0.5 ? 1 : 0),
            Shape.Waves => Slowed(Math.Pow(Math.Sin(Math.PI * phase), 2)),
            Shape.Partial => Slowed(call.Choice > 1 / (1 + _period) ? 1 : 0),
            _ => work,
        };

        double Slowed(double share) => work * (1 + ((_factor - 1) * share));
    }
}
