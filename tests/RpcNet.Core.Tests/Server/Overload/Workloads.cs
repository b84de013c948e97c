namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>Draws a server and its callers from a seed. All durations are multiples of the callers' patience.</summary>
internal sealed class Workloads
{
    /// <summary>Overload control must help with these.</summary>
    public static readonly string[] Overloaded =
    [
        "pool", "threads", "pool with hits", "chain", "creeping", "stall within",
        "faster", "impatient caller", "lasting", "after a quiet time", "second overload",
    ];

    /// <summary>Overloads that can look like a slow dependency. Overload control helps with most of their seeds.</summary>
    public static readonly string[] Ambiguous =
    [
        "mild", "rising", "mixed methods", "closed loop", "after a stall", "slower", "waves", "patient caller", "long work",
        "mixed deadlines", "capacity falls", "processor", "processor with hits",
    ];

    /// <summary>Callers give up for the whole run, or not at all, and a limit wouldn't help.</summary>
    public static readonly string[] Healthy =
    [
        "busy", "bursts", "one large burst", "long polls", "broadcast polls", "queue polls", "uneven queue polls",
        "polls that come and go", "polls that look overloaded", "slow dependency", "slowing dependency", "long tail",
        "impatient", "cache hits", "warming cache", "memoryless work", "busy threads", "long streams",
        "nearly quick", "more hits than capacity",
    ];

    private readonly int _length;
    private readonly bool _cancels;
    private readonly int _size;
    private readonly double _work;
    private readonly double _spread;
    private readonly Notices _notices;
    private readonly double _load;

    public Workloads(string name, Simulation world)
    {
        World = world;
        _length = Healthy.Contains(name) || name == "lasting" ? 400 : 60;
        Patience = name == "long streams" ? 120 : World.OneOf(0.5, 2, 10);
        _cancels = World.OneOf(false, true) && name != "patient caller";
        _size = World.OneOf(2, 4, 8);
        _work = Patience / (name == "long work" ? World.OneOf(3, 5) : World.OneOf(10, 20));
        _work /= name.EndsWith("threads", StringComparison.Ordinal) ? 2 : 1;
        _spread = World.OneOf(0, 0.5);
        _notices = World.OneOf(Notices.Always, Notices.WhileWaiting, Notices.Never);
        _load = World.Between(2, 5);
        if (!Healthy.Contains(name))
        {
            Overload(name);
        }
        else
        {
            Load(name);
        }

        World.Run();
    }

    public Simulation World { get; }

    public double Patience { get; }

    public double Capacity => _size / _work;

    public double End => _length * Patience;

    /// <summary>Answers in time as a share of the capacity, in the last third of the run.</summary>
    public double Goodput =>
        World.Calls.Count(c => c.Outcome == Outcome.Answered && c.ArrivedAt > End * 2 / 3 && c.ArrivedAt < End) / (Capacity * End / 3);

    /// <summary>When the last call arrived that was refused; 0 if there's none.</summary>
    public double LastRefusal => World.Calls.FindLast(static c => c.Outcome == Outcome.Refused)?.ArrivedAt / Patience ?? 0;

    public override string ToString() =>
        $"patience {Patience}, cancels {_cancels}, pool {_size}, work {_work}±{_spread}, notices {_notices}, load {_load:0.0}";

    private SimulatedPool Pool(int turns = 1, Func<double>? factor = null) =>
        new(World, _size, _notices, c => _work * (1 + (_spread * ((2 * c.Size) - 1))) * (factor?.Invoke() ?? 1), turns);

    private SimulatedMethod Method(Action<SimulatedCall> handler) => new(World, handler);

    private SimulatedMethod Cached(SimulatedPool pool, Func<double> hits, double hitLatency = 0) =>
        Method(c => (c.Choice < hits() ? _ => World.After(hitLatency, () => c.End()) : (Action<SimulatedCall>)pool.Handle)(c));

    /// <summary>A method whose latency doesn't depend on its load.</summary>
    private SimulatedMethod Elastic(Func<double, double, double> latency) => Method(c =>
    {
        c.IgnoresCancellation = _notices == Notices.Never;
        World.After(Patience * latency(World.Now / Patience, c.Size), () => c.End());
    });

    private void Offer(
        SimulatedMethod method, double load, double from = 0, double? until = null, string caller = "main", double patience = 1) =>
        World.Repeat(load * Capacity, from * Patience, until * Patience ?? End, () => World.Call(method, patience * Patience, _cancels, caller));

    private void Loops(SimulatedMethod method, double callers)
    {
        var stagger = World.OneOf(0, Patience);
        for (var i = 0; i < callers; i++)
        {
            World.After(World.Between(0, stagger), () => World.Loop(method, Patience, _cancels, End));
        }
    }

    private void Overload(string name)
    {
        var pool = name switch
        {
            "processor" or "processor with hits" => Pool(turns: 5),
            "capacity falls" => Pool(factor: () => World.Now < End / 6 ? 0.2 : 1),
            "slower" => Pool(factor: () => World.Now < End / 3 ? 0.55 : 1),
            "faster" => Pool(factor: () => World.Now < End / 3 ? 2 : 1),
            _ => Pool(),
        };
        var method = Method(pool.Handle);
        switch (name)
        {
            case "lasting" or "pool with hits" or "processor with hits":
                Offer(Cached(pool, () => 0.2), 3);
                return;
            case "processor" or "capacity falls":
                Offer(method, 3);
                return;
            case "after a quiet time" or "second overload":
                var hits = World.OneOf(0, 0.2);
                var quiet = World.Between(0.1, 0.8);
                method = Cached(Pool(turns: World.OneOf(1, 20)), () => hits, hitLatency: World.OneOf(0, 0.01));
                Offer(method, name == "second overload" ? 3 : quiet, until: 12);
                Offer(method, quiet, from: 12, until: 30);
                Offer(method, 3, from: 30);
                return;
            case "creeping":
                for (var start = 0; start < 30; start++)
                {
                    Offer(method, 0.1, start);
                }

                return;
            case "mild":
                Offer(method, 1.3);
                return;
            case "rising":
                Offer(method, 1.05, until: 20);
                Offer(method, _load, from: 20);
                return;
            case "mixed methods":
                var methods = World.OneOf(2, 3);
                for (var i = 0; i < methods; i++)
                {
                    Offer(Method(pool.Handle), _load / methods);
                }

                Offer(Elastic((_, _) => 0.01), 0.02, caller: "spared");
                return;
            case "mixed deadlines":
                World.Repeat(_load * Capacity, 0, End, () => World.Call(method, World.Between(0.5, 1.5) * Patience, _cancels));
                return;
            case "threads":
                Offer(OnThreads(), 3);
                return;
            case "chain":
                Offer(Method(outer => Forward(outer, method)), _load);
                return;
            case "closed loop":
                Loops(method, _load * Capacity * Patience);
                return;
            case "waves":
                for (var start = 0; start < 60; start += 4)
                {
                    Offer(method, _load, start, start + 2);
                    Offer(method, 0.8, start + 2, start + 4);
                }

                return;
            case "after a stall" or "stall within":
                var stall = name == "stall within" ? 12 * Patience : 0;
                World.After(stall, () => pool.Resize(-_size));
                World.After(stall + (World.Between(1, 3) * Patience), () => pool.Resize(_size));
                break;
            case "patient caller":
                Offer(method, 0.5, caller: "spared", patience: 30);
                break;
            case "impatient caller":
                Offer(method, 0.05, caller: "impatient", patience: 0.01);
                break;
        }

        Offer(method, _load);
        Offer(method, 0.06, caller: "light");
        Offer(method, 0.6, 60, 70);
    }

    /// <summary>A handler that computes on the threads which also read its requests and send its responses.</summary>
    private SimulatedMethod OnThreads(double overestimate = 1)
    {
        var threads = new SimulatedPool(World, _size, Notices.Never, c => c.Size * _work);
        var delay = 0.0;
        var queuedAt = new Queue<double>();
        var method = new SimulatedMethod(World, threads.Handle)
        {
            PoolDelay = () => overestimate * Math.Max(delay, World.Now - queuedAt.FirstOrDefault(World.Now)),
        };
        return new SimulatedMethod(World, outer => Queue(() =>
        {
            var inner = new SimulatedCall(World.Now, outer.Caller, 1 + (_spread * ((2 * outer.Size) - 1)));
            inner.OnEnded = () => Queue(() => outer.End(inner.Outcome));
            method.Receive(inner, Patience, _cancels);
        }), isControlled: false);

        void Queue(Action work)
        {
            var item = new SimulatedCall(World.Now, "I/O", size: 0);
            queuedAt.Enqueue(World.Now);
            item.OnEnded = () => delay = World.Now - queuedAt.Dequeue();
            item.OnEnded += work;
            threads.Handle(item);
        }
    }

    private void Forward(SimulatedCall outer, SimulatedMethod back)
    {
        SimulatedCall inner = null!;
        inner = new SimulatedCall(World.Now, "front", outer.Size)
        {
            OnOutcome = () => outer.End(inner.Outcome == Outcome.Refused ? Outcome.Failed : inner.Outcome),
        };
        back.Receive(inner, outer.ArrivedAt + Patience - World.Now, _cancels);
    }

    private void Load(string name)
    {
        var pool = Pool();
        var method = Method(pool.Handle);
        var waiting = new Queue<SimulatedCall>();
        var pollers = World.OneOf(10, 50, 150);
        var slow = World.Between(0.7, 1.2);
        var spread = World.Between(0.1, 1);
        switch (name)
        {
            case "busy":
                Offer(method, 0.8);
                break;
            case "busy threads":
                Loops(OnThreads(overestimate: 3), World.Between(0.4, 0.7) * Capacity * Patience);
                break;
            case "bursts":
                for (var start = 0; start < 60; start += 3)
                {
                    Offer(method, 80, start, start + 0.01);
                }

                Offer(method, 0.2);
                break;
            case "one large burst":
                Offer(method, 10 * _load, 5, 5.1);
                Offer(method, 0.5);
                break;
            case "long polls":
                var wait = World.OneOf(1, 5, 100);
                Loops(Elastic((time, size) => time % 20 < 1 ? 0.05 : -wait * Math.Log(size)), pollers);
                break;
            case "broadcast polls":
                Loops(Method(waiting.Enqueue), pollers);
                World.Repeat(World.Between(0.1, 1) / Patience, 0, End, () => Answer(waiting, pollers));
                break;
            case "queue polls" or "uneven queue polls":
                Loops(Method(waiting.Enqueue), pollers);
                var length = name == "queue polls" ? End : World.Between(2, 8) * Patience;
                for (var start = 0.0; start < End; start += length)
                {
                    World.Repeat(World.Between(0.01, 0.6) * pollers / Patience, start, start + length, () => Answer(waiting, 1));
                }

                break;
            case "polls that come and go":
                method = Method(waiting.Enqueue);
                Offer(method, pollers / Patience / Capacity);
                for (var start = 0.0; start < End; start += 10 * Patience)
                {
                    World.Repeat(World.Between(0.01, 0.6) * pollers / Patience, start, start + (10 * Patience), () => Answer(waiting, 1));
                }

                break;
            case "polls that look overloaded":
                Loops(Method(waiting.Enqueue), 150);
                World.Repeat(50 / Patience, 0, 1.2 * Patience, () => Answer(waiting, 1));
                World.Repeat(50 / Patience, 2.4 * Patience, End, () => Answer(waiting, 1));
                break;
            case "long streams":
                Offer(new SimulatedMethod(World, pool.Handle, isStream: true), _load, until: 5);
                break;
            case "slow dependency":
                Offer(Elastic((time, size) => time is < 5 or > 50 ? 0.05 : slow + (spread * (size - 0.5))), 1);
                break;
            case "slowing dependency":
                Offer(Elastic((time, size) => Math.Min(time / 5, 1) * (slow + (spread * (size - 0.5)))), 1);
                break;
            case "nearly quick":
                // An overloaded pool is replaced by a dependency whose calls are quick or slow by chance.
                Offer(Method(c => (World.Now < 10 * Patience ? pool.Handle : (Action<SimulatedCall>)NearlyQuick)(c)), 2.5);
                break;
            case "long tail":
                Offer(Elastic((_, size) => 0.3 * spread / size), 1);
                break;
            case "impatient":
                method = Elastic((_, size) => 0.1 + (0.1 * spread * size));
                Offer(method, 1, patience: 0.1 * slow);
                Offer(method, 0.1);
                break;
            case "cache hits":
                Offer(Cached(pool, () => 0.1 + (spread / 2)), _load);
                break;
            case "more hits than capacity":
                Offer(Cached(pool, () => 0.2), 8);
                break;
            case "warming cache":
                Offer(Cached(pool, () => Math.Min(0.6, World.Now / Patience / 30)), 5);
                break;
            case "memoryless work":
                Offer(Method(new SimulatedPool(World, _size, Notices.Always, c => -_work * Math.Log(1 - c.Size)).Handle), _load);
                break;
        }

        void NearlyQuick(SimulatedCall call) => World.After(Patience * (0.5 + (spread * (call.Size - 0.75) / 2)), () => call.End());
    }

    private static void Answer(Queue<SimulatedCall> waiting, int calls)
    {
        while (calls > 0 && waiting.TryDequeue(out var call))
        {
            calls -= call.HasEnded ? 0 : 1;
            call.End();
        }
    }
}
