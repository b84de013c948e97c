using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster.Links;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cluster.Agents;

/// <summary>Keeps a process connected to one hub, and passes the callers' connections to its server.</summary>
/// <param name="dialer">Finds a hub.</param>
/// <param name="serve">Takes over a caller's connection.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where to log.</param>
internal sealed class Agent(HubDialer dialer, Action<Carrier> serve, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    /// <summary>Spreads the handshakes of agents that lose their hub together.</summary>
    private static readonly TimeSpan s_jitter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_longestPauseWithHub = TimeSpan.FromSeconds(30);

    /// <summary>How long the old hub still offers the agent, so that callers hear of the new one first.</summary>
    private static readonly TimeSpan s_overlap = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _leaving = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly BackgroundTasks _stays = new();
    private readonly LogLimiter _failures = new(time, TimeSpan.FromSeconds(30));
    private readonly Signal _renewed = new();
    private Task _running = Task.CompletedTask;
    private volatile Stay? _current;
    private volatile string? _failure;

    /// <summary>Completes when the certificate of the current connection has been replaced.</summary>
    private Task _outdated = Task.CompletedTask;

    /// <summary>Why the agent gets no calls; null while a hub offers it.</summary>
    public string? Problem => _leaving.IsCancellationRequested ? "the application is stopping"
        : _current is { Withdrawn.Task.IsCompleted: false, Hub.Status.State: not PeerState.Silent } ? null
        : _failure ?? "connecting to a member";

    /// <summary>Connects when the application is ready.</summary>
    public void Start(AgentRecord record, Task ready) => _running = Link.IgnoreFailureAsync(RunAsync(record, ready));

    /// <summary>Moves new calls to a new connection, so that the hub sees a renewed certificate.</summary>
    public void Renew() => _renewed.Raise();

    /// <summary>Tells callers to make no new calls. Running ones go on.</summary>
    public Task LeaveAsync() => _leaving.IsCancellationRequested ? Task.CompletedTask : _leaving.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await LeaveAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);

        // The hub closes the connection when it has read the farewell. Otherwise callers would wait for this agent to come back.
        await _stays.WhenDoneAsync().WaitAsync(s_overlap, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _closing.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_stays.WhenDoneAsync(), dialer.WhenDoneAsync()).ConfigureAwait(false);
        _leaving.Dispose();
        _closing.Dispose();
    }

    private async Task RunAsync(AgentRecord record, Task ready)
    {
        var stop = _leaving.Token;
        var random = new RandomSource((ulong)record.Process);
        await ready.WaitAsync(stop).ConfigureAwait(false);
        while (true)
        {
            record = record with { Sequence = record.Sequence + 1 };
            var connecting = _current is { } last ? ConnectAgainAsync(last, record, random, stop) : ConnectAsync(record, random, stop);
            var stay = new Stay(await connecting.ConfigureAwait(false), dialer.LastHub);
            AgentLog.Connected(logger, record.Name, stay.Address, stay.Hub.Transport.Path.Protocol);
            _current?.Replaced.SetResult();
            _current = stay;
            _failure = null;
            _failures.Reset();
            _stays.Add(ServeAsync(stay));
        }
    }

    /// <summary>Waits until the agent needs another connection. While its hub is silent, running calls stay there.</summary>
    private async Task<HubConnection> ConnectAgainAsync(Stay stay, AgentRecord record, RandomSource random, CancellationToken stop)
    {
        while (true)
        {
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(stop);
            await Task.WhenAny(stay.Unwanted.Task, _outdated, stay.Hub.Status.WhenSilentAsync(waiting.Token)).ConfigureAwait(false);
            await waiting.CancelAsync().ConfigureAwait(false);
            await Task.Delay(s_jitter * random.NextDouble(), time, stop).ConfigureAwait(false);
            if (stay.Unwanted.Task.IsCompleted || _outdated.IsCompleted)
            {
                return await ConnectAsync(record, random, stop).ConfigureAwait(false);
            }

            if (await stay.Hub.BypassAsync(token => ConnectAsync(record, random, token), stop).ConfigureAwait(false) is { } hub)
            {
                return hub;
            }
        }
    }

    private async Task<HubConnection> ConnectAsync(AgentRecord record, RandomSource random, CancellationToken stop)
    {
        var failures = 0;
        while (true)
        {
            var hasHub = Problem is null;
            try
            {
                var renewed = _renewed.Next;
                var hub = await dialer.ConnectAsync(Write, random, stop).ConfigureAwait(false);
                _outdated = renewed;
                return hub;
            }
            catch (IOException e) when (!stop.IsCancellationRequested)
            {
                _failure = e.Message;
                Action<ILogger, string> log = hasHub ? AgentLog.Stays : AgentLog.Unconnected;
                if (hasHub ? failures == 0 : _failures.ShouldLog(e.Message))
                {
                    log(logger, e.Message);
                }
            }

            var pause = BackOff.Growing(s_firstPause, failures, hasHub ? s_longestPauseWithHub : s_longestPause, random);
            await (hasHub ? _current!.Withdrawn.Task.WaitAsync(pause, time, stop) : Task.Delay(pause, time, stop))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            failures = hasHub && Problem is not null ? 0 : failures + 1;

            void Write(BinaryWriter writer)
            {
                writer.Write((byte)HubRequest.Register);
                record.Write(writer);
                writer.Write(hasHub);
            }
        }
    }

    private async Task ServeAsync(Stay stay)
    {
        var talking = Task.WhenAll(ListenAsync(stay), Link.IgnoreFailureAsync(TellAsync(stay)));
        try
        {
            while (true)
            {
                var stream = await stay.Hub.Transport.AcceptStreamAsync(_closing.Token).ConfigureAwait(false);
                serve(new Tunnel(stream, stay.Hub.Transport) { Hops = [stay.Hub.Status] });
            }
        }
        catch (Exception e) when (Link.IsFailure(e))
        {
            var isPlanned = _leaving.IsCancellationRequested || e is TransportException { ApplicationErrorCode: RpcErrorCode.Draining };
            if (stay == _current && !isPlanned)
            {
                AgentLog.Lost(logger, stay.Address, AgentProtocol.Describe(e));
            }
        }

        await stay.Hub.DisposeAsync().ConfigureAwait(false);
        await talking.ConfigureAwait(false);
    }

    private async Task ListenAsync(Stay stay)
    {
        while (await AgentProtocol.ReadAsync(stay.Hub.Control, _closing.Token).ConfigureAwait(false) == AgentNotice.Move)
        {
            stay.Unwanted.TrySetResult();
        }

        stay.Withdrawn.SetResult();
        stay.Unwanted.TrySetResult();
    }

    private async Task TellAsync(Stay stay)
    {
        await AgentProtocol.WriteAsync(stay.Hub.Control, AgentNotice.Present, _closing.Token).ConfigureAwait(false);
        await stay.Replaced.Task.WaitAsync(_leaving.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(s_overlap, time, _leaving.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var farewell = _leaving.IsCancellationRequested ? AgentNotice.Gone : AgentNotice.Absent;
        await AgentProtocol.WriteAsync(stay.Hub.Control, farewell, _closing.Token).ConfigureAwait(false);
    }

    /// <summary>The agent's time at one hub.</summary>
    private sealed record Stay(HubConnection Hub, EndPoint Address)
    {
        /// <summary>The agent should make a new connection.</summary>
        public TaskCompletionSource Unwanted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>No new calls come on this one.</summary>
        public TaskCompletionSource Withdrawn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The agent has a new connection.</summary>
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
