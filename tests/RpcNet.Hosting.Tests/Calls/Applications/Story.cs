using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Applications;

/// <summary>What happened to an application, and which of the invariants about calls it broke.</summary>
internal sealed class Story(Deployment deployment, bool includesLogs)
{
    private const int HandlerFailed = 1101;

    private readonly long _started = deployment.Cluster.Time.GetTimestamp();
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly ConcurrentQueue<(Replica Caller, Job Job, double From, double To, Exception Error)> _failures = new();
    private readonly List<(Replica Victim, double From, double To)> _accidents = [];
    private int _calls;

    public bool IsClean { get; private set; } = true;

    public double Now => deployment.Cluster.Time.GetElapsedTime(_started).TotalSeconds;

    public void Tell(string line) => _lines.Enqueue($"{Now,8:0.000} {line}");

    public void Check(bool holds, string otherwise)
    {
        if (!holds)
        {
            IsClean = false;
            Tell($"BROKEN: {otherwise}");
        }
    }

    /// <summary>Notes a kill, pause or partition whose effects have just ended.</summary>
    public void AddAccident(Replica victim, double from) => _accidents.Add((victim, from, Now));

    public bool WasVictim(Replica replica) => _accidents.Exists(a => a.Victim == replica);

    public async Task CallAsync(Replica caller, IJobs client, Job job, CancellationToken token)
    {
        (job, var from) = (job with { Id = Interlocked.Increment(ref _calls) }, Now);
        try
        {
            await client.RunAsync(job, token);
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            _failures.Enqueue((caller, job, from, Now, e));
            throw;
        }
    }

    public void CheckCalls()
    {
        var runs = deployment.Runs.Where(static r => r.Job.Id != 0).ToLookup(static r => r.Job, static r => r.Worker);
        Check(runs.Count > 0, "no call ran");
        foreach (var repeated in runs.Where(static r => !r.Key.IsIdempotent && r.Count() > 1))
        {
            Check(false, $"{repeated.Key} ran at {string.Join(" and ", repeated)}");
        }

        foreach (var (caller, job, from, to, error) in _failures)
        {
            var what = $"{job} of {caller.Name}, from {from:0.000} to {to:0.000}, ran at [{string.Join(", ", runs[job])}]: {error.Message}";
            var isExcused = error is RpcFaultException fault && (fault.Status == RpcStatusCode.Internal
                ? job.Throws
                : _accidents.Exists(a => a.From <= to && from <= a.To && (a.Victim == caller || (!job.IsIdempotent && fault.MayHaveExecuted))));
            Check(isExcused, $"a call failed: {what}");
            Check(error is not RpcFaultException { MayHaveExecuted: false } || !runs.Contains(job), $"a call ran although MayHaveExecuted is false: {what}");
        }
    }

    public ILoggerProvider LogOf(Replica replica) => new Log(this, replica, includesLogs ? LogLevel.Information : LogLevel.Error);

    public override string ToString() => string.Join('\n', _lines);

    private sealed class Log(Story story, Replica replica, LogLevel least) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel) && (eventId.Id != HandlerFailed || exception?.GetType() != typeof(InvalidOperationException)))
            {
                story.Tell($"  {replica.Name}: {formatter(state, exception)} {exception}");
                story.Check(logLevel < LogLevel.Error, "a host logged an error");
            }
        }

        public void Dispose()
        {
        }
    }
}
