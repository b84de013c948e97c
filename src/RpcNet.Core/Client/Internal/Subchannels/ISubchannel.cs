using RpcNet.Diagnostics;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>Sends attempts to one server. All members may be called concurrently.</summary>
internal interface ISubchannel
{
    /// <summary>Whether a connection is ready for calls.</summary>
    bool IsConnected { get; }

    /// <summary>Whether it's worth restarting a call here that waits at a silent server. See <see cref="Silence.IsSteady"/>.</summary>
    bool IsSteady => IsConnected;

    /// <summary>Whether its connection has ended or the server's machine has refused one, so that there's no hope of an outage.</summary>
    bool IsKnownDown => true;

    /// <summary>
    /// Whether tries to connect have had no answer, for less than the pause timeout. That's silence if the server is known
    /// to exist. Otherwise the address may be wrong.
    /// </summary>
    bool IsUnanswered => false;

    /// <summary>Whether the last connection was closed only because it was idle. The server then counts as known to exist.</summary>
    bool WasIdle => false;

    /// <summary>When a connection last ended without a notice or a silence before; null for never.</summary>
    TimeSpan? CrashedAt => null;

    /// <summary>Since when every try to connect has failed; null if the last one has succeeded.</summary>
    TimeSpan? FailingSince => null;

    /// <summary>Whether the last handshake has shown that no proxy or translator lies before the server.</summary>
    bool IsServersOwnAddress => false;

    /// <summary>Measures the calls that are made without a channel; null if they aren't measured.</summary>
    ClientTelemetry? Telemetry => null;

    /// <summary>Null without a connection, and if the server's SETTINGS say nothing about slots.</summary>
    SlotSettings? Slots => null;

    TimeProvider Time => TimeProvider.System;

    /// <summary>The connections that take new calls, now or when their silent server answers again.</summary>
    IEnumerable<ClientConnection> Connections { get; }

    /// <summary>Whether the server has said that it's unhealthy, on each open connection. False without a connection.</summary>
    bool IsUnhealthy => false;

    /// <summary>Sends one attempt. Await the result exactly once.</summary>
    /// <param name="timeout">The time until the setup's deadline, which saves reading the clock.</param>
    ValueTask<AttemptResult<TResponse>> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CallSetup setup, TimeSpan? timeout, CancellationToken cancellationToken);

    ValueTask<AttemptResult<TOutput>> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input, CallSetup setup,
        CancellationToken cancellationToken);

    IAsyncEnumerable<AttemptResult<TOutput>> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input, CallSetup setup,
        CancellationToken cancellationToken);

    /// <summary>Sets what to call when <see cref="IsUnhealthy"/> may have changed, before the first connection.</summary>
    void WatchHealth(Action changed)
    {
    }

    /// <summary>Starts to connect, unless there's a connection or the last attempt has only just failed.</summary>
    /// <param name="isUrgent">Whether to shorten the backoff, because the target has no other server left.</param>
    /// <returns>What to wait for; null if a call can be sent now, or would fail immediately and say why.</returns>
    PendingConnection? StartConnecting(bool isUrgent);

    /// <summary>Makes all connections.</summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    ValueTask ConnectAsync(ConnectionWait wait, CancellationToken cancellationToken);

    /// <summary>Ends the attempts in flight that a filter chooses, with Unavailable.</summary>
    /// <param name="filter">Chooses the calls.</param>
    /// <param name="reason">As in <see cref="CloseAsync"/>.</param>
    void Recall(Func<ICallOwner, bool> filter, string? reason);

    /// <summary>Closes the connections permanently. Calls in flight and later calls fail with Unavailable.</summary>
    /// <param name="reason">
    /// The reason that these calls report: the end of a sentence, such as "worker-a failed". Null when the channel was disposed by its
    /// user.
    /// </param>
    ValueTask CloseAsync(string? reason);
}

/// <summary>A connection that calls can wait for.</summary>
/// <param name="Ended">Completes when the connection is ready or has failed.</param>
/// <param name="StartedAt">The timestamp at which connecting started; null if the connection exists, but its server is silent.</param>
/// <param name="LastFailure">Why the last try to connect has failed, if it has.</param>
internal readonly record struct PendingConnection(Task Ended, long? StartedAt, RpcFaultException? LastFailure = null);
