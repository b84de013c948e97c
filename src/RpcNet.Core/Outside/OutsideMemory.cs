using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Memory;

namespace RpcNet;

/// <summary>
/// What the requests of outside callers share, for all doors of a web application together: their accounts in the memory budget, and
/// the room for bodies that are arriving. Small bodies need no room, because a connection costs as much.
/// </summary>
/// <remarks>
/// Callers behind a proxy share an address, so that room has no shares. Instead, a body that has stalled gives way to one that waits.
/// All members can be called concurrently.
/// </remarks>
/// <param name="budget">The host's memory budget.</param>
/// <param name="maxArrivingBytes">The setting MaxArrivingBytes.</param>
/// <param name="processBytes">The memory that the process can have.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where to log.</param>
internal sealed partial class OutsideMemory(
    MemoryBudget budget, long maxArrivingBytes, long processBytes, TimeProvider time, ILogger logger)
{
    /// <summary>A body up to this length needs no reservation.</summary>
    public const int SmallBytes = 32 << 10;

    /// <summary>A reason for a refusal. The web server's buffers can take the memory that the limits have counted on.</summary>
    public const string Exhausted = "the process is out of memory";

    /// <summary>What Kestrel reads of a body that waits.</summary>
    public const long WaitingBytes = 1 << 20;

    private const long BytesPerTurn = 256 << 20;

    /// <summary>A body has stalled if this part of its reservation takes longer than <see cref="StallTime"/>.</summary>
    private const int SlowestPart = 32;

    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>Stalled bodies must not fill the budget, or the requests that they'd give way to would be refused first.</summary>
    private readonly long _maxArriving = Math.Min(maxArrivingBytes, Math.Min(processBytes / 8, budget.LargestLimit / 2));
    private readonly ConditionalWeakTable<RpcMethod, MethodMemory> _forwardedMethods = [];
    private readonly SemaphoreSlim _turns = new((int)Math.Clamp(processBytes / BytesPerTurn, 1, Environment.ProcessorCount));
    private readonly Lock _gate = new();
    private readonly HashSet<Reservation> _granted = [];
    private readonly List<Waiter> _waiting = [];
    private readonly LogLimiter _log = LogLimiter.ForCalls(time);
    private long _arriving;

    /// <summary>What one request to forward may expand to. Sending it takes buffers of several times that size.</summary>
    public long MaxExpansion { get; } = processBytes / 8;

    /// <summary>Admits forwarded calls.</summary>
    public MemoryGate Gate { get; } = new(time, logger);

    public SharedValues<IPAddress, MemoryAccount> Callers { get; } = new(() => new MemoryAccount(budget));

    public SharedValues<string, StrongBox<int>> UploadsByConnection { get; } = new(static () => new());

    /// <summary>Returns what the forwarded calls of a method hold.</summary>
    public MethodMemory GetForwarded(RpcMethod method) => _forwardedMethods.GetValue(method, static _ => new());

    /// <summary>Runs a conversion that may need much memory, once few enough others are running.</summary>
    /// <remarks>It gets its own thread. The array pool keeps a buffer of each size for as long as a thread lives.</remarks>
    public async Task RunInTurnAsync(Action convert, CancellationToken cancellationToken)
    {
        const TaskCreationOptions OwnThread = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
        await _turns.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await Task.Factory.StartNew(convert, cancellationToken, OwnThread, TaskScheduler.Default).ConfigureAwait(false);
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <summary>Waits until a body may have that many bytes. A single body always may.</summary>
    /// <exception cref="RpcFaultException">Unavailable: other bodies have the memory.</exception>
    public async ValueTask ReserveAsync(Reservation body, long bytes, CancellationToken cancellationToken)
    {
        var waiter = new Waiter(body, bytes);
        var patience = Enqueue(waiter);
        var started = time.GetTimestamp();
        var decided = waiter.IsGranted.Task;
        while (!decided.IsCompleted && !cancellationToken.IsCancellationRequested && time.GetElapsedTime(started) < patience)
        {
            await ((Task)decided).WaitAsync(CheckInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                Distribute();
            }
        }

        lock (_gate)
        {
            Dismiss(waiter);
        }

        if (await decided.ConfigureAwait(false))
        {
            return;
        }

        cancellationToken.ThrowIfCancellationRequested();
        throw Refuse("too many large requests are arriving");
    }

    /// <summary>Notes how much of a body has arrived.</summary>
    public void OnProgress(Reservation body, long received)
    {
        lock (_gate)
        {
            if (received - body.Milestone >= body.Bytes / SlowestPart)
            {
                body.Milestone = received;
                body.MilestoneAt = time.GetTimestamp();
            }
        }
    }

    /// <summary>Gives a body's memory to others.</summary>
    public void Release(Reservation body)
    {
        lock (_gate)
        {
            _granted.Remove(body);
            _arriving -= body.Bytes;
            body.Bytes = 0;
            Distribute();
        }
    }

    /// <summary>Returns the fault for a request that gets no memory. Its message is meant for the caller.</summary>
    public RpcFaultException Refuse(string reason)
    {
        _log.Log(count => LogRefused(logger, reason, _maxArriving, budget.Limit, count));
        return new RpcFaultException(RpcStatusCode.Unavailable, $"The server has no room for the request: {reason}. Try again later.")
        {
            MayHaveExecuted = false,
            Origin = FaultOrigin.Backpressure,
        };
    }

    /// <summary>Returns how long the body may wait.</summary>
    private TimeSpan Enqueue(Waiter waiter)
    {
        lock (_gate)
        {
            // In HTTP/2, a body that isn't read fills the connection's window, and stops the other bodies there.
            var connection = waiter.Body.Connection;
            if (_waiting.Exists(w => w.Body.Connection == connection))
            {
                return TimeSpan.Zero;
            }

            var hasSibling = _granted.Any(b => b != waiter.Body && b.Connection == connection);
            _waiting.Add(waiter);
            Distribute();
            if (hasSibling)
            {
                return _granted.Any(static b => b.Ending.IsCancellationRequested) ? CheckInterval : TimeSpan.Zero;
            }

            if (_waiting.Count > Math.Max(1, _maxArriving / WaitingBytes))
            {
                Dismiss(_waiting[0]);
            }

            return LongestWait;
        }
    }

    private void Dismiss(Waiter waiter)
    {
        _waiting.Remove(waiter);
        waiter.IsGranted.TrySetResult(false);
    }

    /// <summary>
    /// Grants memory to the newest waiter first, so that nobody waits behind a flood, and ends as many stalled bodies as it needs.
    /// </summary>
    private void Distribute()
    {
        while (_waiting is [.., (var body, var bytes) waiter])
        {
            var others = _arriving - body.Bytes;
            if (others > 0 && others + bytes > _maxArriving)
            {
                EndStalled(others + bytes - _maxArriving, body);
                return;
            }

            _waiting.RemoveAt(_waiting.Count - 1);
            _granted.Add(body);
            _arriving = others + bytes;
            body.Bytes = bytes;
            body.MilestoneAt = time.GetTimestamp();
            waiter.IsGranted.SetResult(true);
        }
    }

    private void EndStalled(long missing, Reservation waiter)
    {
        var stalled = _granted.Where(b => b != waiter && time.GetElapsedTime(b.MilestoneAt) >= StallTime);
        foreach (var body in stalled.OrderBy(static b => b.MilestoneAt).TakeWhile(_ => missing > 0))
        {
            missing -= body.Bytes;
            _ = body.Ending.CancelAsync();
        }
    }

    [LoggerMessage(1114, LogLevel.Warning,
        "Refused a request from outside: {Reason}. Arriving bodies can have {MaxArriving} bytes together "
        + "(RpcNet:Server:MaxArrivingBytes, at most an eighth of the process's memory and half of the budget). "
        + "The memory budget is {Budget} bytes (RpcNet:MemoryBudgetBytes) ({Suppressed} similar messages suppressed)")]
    private static partial void LogRefused(ILogger logger, string reason, long maxArriving, long budget, long suppressed);

    /// <summary>The memory of one arriving body. Only <see cref="OutsideMemory"/> changes it.</summary>
    internal sealed class Reservation(string connection)
    {
        public string Connection => connection;

        /// <summary>
        /// Cancelled when the body has stalled and must give way. It has no timer and no link, so it needn't be disposed.
        /// </summary>
        public CancellationTokenSource Ending { get; } = new();

        public long Bytes { get; set; }

        /// <summary>The length at which the body last showed that it's arriving.</summary>
        public long Milestone { get; set; }

        public long MilestoneAt { get; set; }
    }

    private sealed record Waiter(Reservation Body, long Bytes)
    {
        public TaskCompletionSource<bool> IsGranted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
