using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Queues;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Client.Internal;

/// <summary>What the calls of a channel share: its servers, its retry budget, and whether it's open.</summary>
internal sealed class ChannelContext : ILineChannel
{
    private volatile Closure? _closure;

    public ChannelContext(EndpointSelector selector, SubchannelPool subchannels, RpcChannelOptions options, ILogger logger)
    {
        (Selector, DefaultTimeout, Time) = (selector, options.DefaultTimeout, selector.Pool.Time);
        Retries = options.Retries;
        selector.HasQueues = true;
        selector.FindLost = subchannels.FindLost;
        ForwardContext = options.ForwardContext;
        AgentBorder = options.AgentBorder;
        Connections = subchannels.Options;
        BeginToken = options.BeginToken;
        MemoryMetrics.Add(options.Memory);
        Budget = new RetryBudget(Retries.Budget);
        Recorder = new AttemptRecorder(selector, Retries, logger);

        // An endless pause is meant for breakpoints. A server that has stopped may never return.
        var isEndless = options.PauseTimeout == Timeout.InfiniteTimeSpan;
        RestartTimeout = CallSpan.Limit(isEndless ? PauseTolerance.DefaultTimeout : options.PauseTimeout);
        SlotLines = new SlotLines(this, subchannels);
        Picker = new ServerPicker(selector, subchannels, Recorder.Unimplemented, Recorder.Outage, SlotLines);
        Telemetry = new ClientTelemetry(options.Target.Name, options.Target.EndPoint, options.Host, Time, logger);
        Lifetime = new ChannelLifetime(this, subchannels, options, logger);
    }

    /// <summary>The method of a call that only connects.</summary>
    public static RpcMethod Connect { get; } =
        new RpcUnaryMethod<RpcEmpty, RpcEmpty>("rpcnet", "Connect", RpcMarshaller.Empty, RpcMarshaller.Empty);

    public EndpointSelector Selector { get; }

    public RpcRetryOptions Retries { get; }

    /// <summary>The timeout, over all attempts, of calls without one of their own.</summary>
    public TimeSpan? DefaultTimeout { get; }

    public TimeProvider Time { get; }

    /// <inheritdoc cref="RpcChannelOptions.ForwardContext"/>
    public Func<RpcMethod, RpcCallOptions?, RpcCallOptions?>? ForwardContext { get; set; }

    /// <inheritdoc cref="RpcChannelOptions.AgentBorder"/>
    public AgentBorder? AgentBorder { get; }

    /// <inheritdoc cref="SubchannelPool.Options"/>
    public RpcChannelOptions Connections { get; }

    /// <inheritdoc cref="RpcChannelOptions.BeginToken"/>
    public Func<ICallerScope?, ICallToken>? BeginToken { get; }

    public RetryBudget Budget { get; }

    public RequestLimit RequestLimit { get; } = new();

    public AttemptRecorder Recorder { get; }

    public ServerPicker Picker { get; }

    IServerView ILineChannel.Servers => Picker;

    public SlotLines SlotLines { get; }

    /// <inheritdoc cref="CallTraits.RestartTimeout"/>
    public TimeSpan RestartTimeout { get; }

    /// <inheritdoc/>
    public Signal ConnectionsChanged { get; } = new();

    public ClientTelemetry Telemetry { get; }

    public ChannelLifetime Lifetime { get; }

    public bool IsClosed => _closure is not null;

    /// <summary>Connects to one of the servers.</summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    public async ValueTask ConnectAsync(bool waitForReady, CancellationToken cancellationToken)
    {
        var call = StartConnecting(new RpcCallOptions { WaitForReady = waitForReady, Timeout = Timeout.InfiniteTimeSpan }, cancellationToken);
        await call.FinishAsync(call.RunAsync(async attempt =>
        {
            await attempt.Subchannel.ConnectAsync(call.ConnectionWait, cancellationToken).ConfigureAwait(false);
            return default(AttemptResult<RpcEmpty>);
        })).ConfigureAwait(false);
    }

    /// <summary>Returns all of the target's servers, whatever their state.</summary>
    /// <exception cref="RpcFaultException">Unavailable: there's none.</exception>
    public async ValueTask<ImmutableArray<RpcEndpoint>> ListAsync(RpcCallOptions? options, CancellationToken cancellationToken)
    {
        ThrowIfClosed(hasStarted: false, mayHaveExecuted: false);
        await StartConnecting(options, cancellationToken).WaitAsync(Selector.Pool.Start(), Selector.Pool.MaxResolveWait)
            .ConfigureAwait(false);
        return Selector.Endpoints is { IsEmpty: false } endpoints ? endpoints : throw Selector.CreateFault([]);
    }

    /// <summary>Refuses calls from now on. Returns false if the channel was already closed.</summary>
    /// <param name="reason">The end of a sentence; null when the channel was disposed.</param>
    public bool TryClose(string? reason) => Interlocked.CompareExchange(ref _closure, new Closure(reason), null) is null;

    /// <param name="hasStarted">Whether the call started before the channel was closed.</param>
    /// <param name="mayHaveExecuted">Whether a handler may have run for it.</param>
    public void ThrowIfClosed(bool hasStarted, bool mayHaveExecuted)
    {
        if (_closure is { Reason: var reason })
        {
            ObjectDisposedException.ThrowIf(reason is null && !hasStarted, typeof(RpcChannel));
            var message = reason is null ? $"The channel to {Selector.Name} was disposed." : $"The connection to {Selector.Name} was closed: {reason}.";
            throw new RpcFaultException(RpcStatusCode.Unavailable, message) { MayHaveExecuted = mayHaveExecuted, Origin = FaultOrigin.Local };
        }
    }

    private ClientCall StartConnecting(RpcCallOptions? options, CancellationToken cancellationToken)
    {
        var call = new ClientCall();
        call.Start(new ChannelInvoker(this), Connect, CallStart.Take(this, Connect, options), cancellationToken);
        return call;
    }

    private sealed record Closure(string? Reason);
}
