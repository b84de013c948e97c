using RpcNet.Server.Internal;

namespace RpcNet.Core.Tests.Server.Overload;

/// <summary>Runs callers, handlers and controllers as events in time. A seed gives the same calls with and without control.</summary>
/// <param name="rules">Null for no control.</param>
internal sealed class Simulation(int seed, OverloadRules? rules)
{
    private readonly PriorityQueue<Action, (double, long)> _events = new();
    private long _order;

    public Random Random { get; } = new(seed);

    public double Now { get; private set; }

    public List<SimulatedCall> Calls { get; } = [];

    public OverloadRules? Rules => rules;

    public List<(double Time, object Change)> Log { get; } = [];

    public List<OverloadRules> Warnings { get; } = [];

    public int Count(Outcome outcome) => Calls.Count(c => c.Outcome == outcome);

    /// <summary>Draws each order of magnitude equally often.</summary>
    public double Scale(double least, double most) => Math.Exp(Between(Math.Log(least), Math.Log(most)));

    public double Between(double least, double most) => least + (Random.NextDouble() * (most - least));

    public T OneOf<T>(params T[] choices) => choices[Random.Next(choices.Length)];

    public void After(double delay, Action action) => _events.Enqueue(action, (Now + delay, _order++));

    /// <summary>A Poisson process, unless it's regular.</summary>
    public void Repeat(double rate, double from, double until, Action action, bool isRegular = false)
    {
        var random = new Random(Random.Next());
        ScheduleAfter(from);

        void ScheduleAfter(double time)
        {
            time += (isRegular ? 1 : -Math.Log(1 - random.NextDouble())) / rate;
            if (time < until)
            {
                After(time - Now, () =>
                {
                    action();
                    ScheduleAfter(time);
                });
            }
        }
    }

    public SimulatedCall Call(SimulatedMethod method, double patience, bool cancels = false, string caller = "main", Action? then = null)
    {
        var call = new SimulatedCall(Now, caller, Random.NextDouble()) { Choice = Random.NextDouble(), OnOutcome = then };
        Calls.Add(call);
        method.Receive(call, patience, cancels);
        return call;
    }

    /// <summary>A caller that makes its next call when the last one has ended.</summary>
    public void Loop(SimulatedMethod method, double patience, bool cancels, double until)
    {
        if (Now < until)
        {
            var start = Now;
            Call(method, patience, cancels, then: () =>
                After(patience / (Now == start ? 2 : 50), () => Loop(method, patience, cancels, until)));
        }
    }

    public void Run()
    {
        while (_events.TryDequeue(out var action, out var due))
        {
            Now = due.Item1;
            action();
        }
    }
}

internal enum Outcome { Pending, Answered, Failed, Refused, GaveUp }

/// <param name="size">Between 0 and 1, for handlers whose work varies.</param>
internal sealed class SimulatedCall(double arrivedAt, string caller, double size)
{
    public double ArrivedAt => arrivedAt;

    public string Caller => caller;

    public double Size => size;

    /// <summary>Between 0 and 1, for handlers that treat some calls differently.</summary>
    public double Choice { get; init; }

    /// <summary>Whether overload control has refused or delayed the call.</summary>
    public bool WasHeld { get; set; }

    public Outcome Outcome { get; private set; }

    public Action? OnOutcome { get; init; }

    public bool IgnoresCancellation { get; set; }

    public bool HasEnded { get; set; }

    public Action? OnEnded { get; set; }

    public void Tell(Outcome outcome)
    {
        if (Outcome == Outcome.Pending)
        {
            Outcome = outcome;
            OnOutcome?.Invoke();
        }
    }

    public void End(Outcome outcome = Outcome.Answered)
    {
        if (!HasEnded)
        {
            HasEnded = true;
            Tell(outcome);
            OnEnded?.Invoke();
        }
    }
}
