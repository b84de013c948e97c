using Microsoft.Extensions.Logging;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Finds the server for a call's next attempt, and makes the call wait while there's none but one may come.</summary>
internal sealed class ServerPicker(EndpointSelector selector, SubchannelPool subchannels, AttemptRecorder recorder, ILogger logger)
{
    private const int MaxReconnects = 3;

    /// <summary>How often a waiting call looks for new servers, and the first pause before it returns to a busy one.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>How long a call waits for a connection when there are other servers: RFC 8305's Connection Attempt Delay.</summary>
    private static readonly TimeSpan MaxConnectWait = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a connecting server is a better hope than a busy one. A handshake that loses a packet takes over 1 s.</summary>
    private static readonly TimeSpan MaxExpectedConnect = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MaxResolveWait = TimeSpan.FromSeconds(5);

    private readonly EndpointPool _pool = selector.Pool;

    /// <summary>The subchannel of a fixed address, which the picker never releases.</summary>
    private readonly SubchannelLease? _fixed = selector.Pool.IsFixed ? new(subchannels.Use(selector.Endpoints[0]).Subchannel, isCounted: false) : null;

    /// <summary>Starts an attempt.</summary>
    /// <exception cref="RpcFaultException">No server is left, or the deadline has passed.</exception>
    public ValueTask<Attempt> PickAsync(ClientCall call) =>
        TryPick(call, out var endpoint) is { } lease ? new(Begin(call, endpoint!, lease)) : SearchAsync(call, endpoint);

    /// <summary>The first step of <see cref="PickAsync"/>: selects a server, and returns its subchannel unless the call has to wait.</summary>
    public SubchannelLease? TryPick(ClientCall call, out RpcEndpoint? endpoint)
    {
        endpoint = Select(call);
        if (endpoint is not null && (_fixed is not null && call.OnlyServer is null ? _fixed : subchannels.TryUse(endpoint)) is { } lease)
        {
            // With nowhere else to go, the wait for the connection is part of the attempt, so filters include it.
            if ((call.HasOneServer && !call.HasHistory) || lease.Subchannel.IsConnected)
            {
                return lease;
            }

            lease.Dispose();
        }

        return null;
    }

    /// <summary>Whether there's a server that the call hasn't tried.</summary>
    public bool HasOtherServer(ClientCall call) => selector.HasRoom(call.History.Servers.Excluded);

    /// <summary>Like <see cref="HasOtherServer"/>, but servers that are still connecting count too.</summary>
    public bool ExpectsOtherServer(ClientCall call) =>
        HasOtherServer(call) || call.History.Servers.ExpectsConnection(_pool.Time.GetTimestamp());

    /// <summary>Whether a server is connected that has the method. If none is, connects for the next time.</summary>
    public bool HasConnectedServer(RpcMethod method)
    {
        foreach (var endpoint in selector.Health.Snapshot.LastResort.Without(recorder.Unimplemented.Of(method)).Endpoints)
        {
            using var lease = subchannels.TryUse(endpoint);
            if (lease?.Subchannel.StartConnecting(isUrgent: false) is null && lease is { Subchannel.IsConnected: true })
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Waits until the target's servers are known, which only a channel's first calls have to do. Returns whether they are.</summary>
    public async ValueTask<bool> ResolveAsync(ClientCall call)
    {
        _pool.Start();
        return await call.WaitAsync(_pool.Attempted, MaxResolveWait).ConfigureAwait(false) && _pool.Resolved.IsCompletedSuccessfully;
    }

    /// <summary>Selects a server that the call hasn't tried, and counts the call there. Those without the method come last.</summary>
    private RpcEndpoint? Select(ClientCall call)
    {
        if (call.OnlyServer is { } only)
        {
            only.Enter();
            return only;
        }

        var request = new SelectionRequest(call.Options?.AffinityKey);
        ReadOnlySpan<RpcEndpoint> tried = call.HasHistory ? call.History.Servers.Excluded : null;
        ReadOnlySpan<RpcEndpoint> lastChoice = call.HasOneServer ? null : recorder.Unimplemented.Of(call.Method);
        return (lastChoice.Length > 0 && selector.TrySelect(request, [.. tried, .. lastChoice], out var endpoint))
            || selector.TrySelect(request, tried, out endpoint) ? endpoint : null;
    }

    /// <summary>Starts the attempt after <see cref="TryPick"/> has succeeded.</summary>
    public Attempt Begin(ClientCall call, RpcEndpoint endpoint, SubchannelLease lease)
    {
        if (call.HasHistory)
        {
            call.History.Servers.Add(endpoint);
        }

        call.Span?.Server = endpoint.Address;
        var received = call.Options is null or { OnResponseMetadata: null, OnTrailers: null } ? null : new ReceivedMetadata { OnEarly = call.Options.OnEarlyMetadata };
        if (call.HasOneServer)
        {
            return new Attempt(endpoint, lease, received, StartedAt: 0);
        }

        RoutingLog.Selected(logger, call.Method.FullName, endpoint.Name, endpoint.Address);
        return new Attempt(endpoint, lease, received, _pool.Time.GetTimestamp());
    }

    /// <summary>Starts the attempt after <see cref="TryPick"/> has failed.</summary>
    public async ValueTask<Attempt> SearchAsync(ClientCall call, RpcEndpoint? endpoint)
    {
        for (; ; endpoint = Select(call))
        {
            if (endpoint is null)
            {
                await WaitForServerAsync(call).ConfigureAwait(false);
            }
            else if (await TryBeginAsync(call, endpoint).ConfigureAwait(false) is { } attempt)
            {
                return attempt;
            }

            call.ThrowIfEnded();
        }
    }

    /// <summary>Starts an attempt at the selected server, unless the call should look at the others first.</summary>
    private async ValueTask<Attempt?> TryBeginAsync(ClientCall call, RpcEndpoint endpoint)
    {
        var history = call.History;
        SubchannelLease? lease = null;
        Attempt? attempt = null;
        try
        {
            lease = subchannels.Use(endpoint);
            if (lease.Subchannel.StartConnecting(isUrgent: history.IsWaiting && recorder.Outage.IsRecent) is { } connection
                && !await WaitForConnectionAsync(call, connection).ConfigureAwait(false))
            {
                history.Servers.AddConnecting(endpoint, connection, ExpectedUntil(call, connection));
                _pool.Refresh();
                if (HasOtherServer(call))
                {
                    recorder.OnFailedOver(call.Method, endpoint, connection.StartedAt is null ? "it doesn't answer" : "connecting is slow");
                }
            }
            else if (history is { IsWaiting: true, Fault: not null } && !lease.Subchannel.IsConnected)
            {
                // The call knows why it's waiting. More attempts that can't be sent would only fill logs and traces.
                history.Servers.Add(endpoint);
            }
            else if (lease.Subchannel.IsConnected || !await TrySkipUnreachableAsync(call, endpoint, lease).ConfigureAwait(false))
            {
                attempt = Begin(call, endpoint, lease);
            }
        }
        catch (RpcFaultException) when (lease is null && call.OnlyServer is null)
        {
            // The server has just been removed.
            history.Servers.Add(endpoint);
        }
        finally
        {
            if (attempt is null)
            {
                lease?.Dispose();
                endpoint.Leave();
            }
        }

        return attempt;
    }

    /// <summary>Records why a server can't be reached without running the filters, unless it's the call's last. Returns whether it did.</summary>
    private async ValueTask<bool> TrySkipUnreachableAsync(ClientCall call, RpcEndpoint endpoint, SubchannelLease lease)
    {
        call.History.Servers.Add(endpoint);
        try
        {
            if (HasOtherServer(call))
            {
                await lease.Subchannel.ConnectAsync(ConnectionWait.None, call.CancellationToken).ConfigureAwait(false);
            }

            return false;
        }
        catch (RpcFaultException fault)
        {
            call.ContinueAfter(new Attempt(endpoint, lease, Received: null, _pool.Time.GetTimestamp()), fault);
            return true;
        }
    }

    /// <summary>
    /// Waits for a connection, but leaves the call enough time for another server. The wait counts from when connecting started, so only
    /// the first calls wait. Returns whether connecting has ended.
    /// </summary>
    private ValueTask<bool> WaitForConnectionAsync(ClientCall call, PendingConnection connection)
    {
        var wait = AtMostHalfOfTheRest(call, MaxConnectWait);
        return connection.StartedAt is { } started ? call.WaitAsync(connection.Ended, wait - _pool.Time.GetElapsedTime(started)) : new(false);
    }

    /// <summary>The list is empty if a hedge has taken the last server.</summary>
    private static ValueTask<bool> WaitForAnyAsync(ClientCall call, List<(RpcEndpoint Server, Task Ended)> connecting) =>
        call.WaitAsync(Task.WhenAny(connecting.Select(static c => c.Ended).DefaultIfEmpty(Task.CompletedTask)), Pause);

    private long? ExpectedUntil(ClientCall call, PendingConnection connection) =>
        connection is { StartedAt: { } started, HasFailedBefore: false }
            ? Deadlines.After(AtMostHalfOfTheRest(call, MaxExpectedConnect), _pool.Time, started)
            : null;

    private static TimeSpan AtMostHalfOfTheRest(ClientCall call, TimeSpan wait) =>
        call.Remaining / 2 is { } half && half < wait ? half : wait;

    private bool IsConnected(RpcEndpoint endpoint)
    {
        using var lease = subchannels.TryUse(endpoint);
        return lease is { Subchannel.IsConnected: true };
    }

    /// <summary>Called when no server is left for a call. Returns when it should select again.</summary>
    private async ValueTask WaitForServerAsync(ClientCall call)
    {
        var history = call.History;
        var servers = history.Servers;
        if (servers.AllowConnected() || (!_pool.Attempted.IsCompleted && await ResolveAsync(call).ConfigureAwait(false)) || HasOtherServer(call))
        {
            return;
        }

        // While an attempt ran at one server, another that was restarting may have come back.
        if (history.Returns < history.Attempts + MaxReconnects
            && ((history.Attempts > 0 && servers.Allow(servers.Unavailable().FindAll(IsConnected))) || servers.Allow(RetryAction.Reconnect)))
        {
            history.Returns++;
            return;
        }

        var now = _pool.Time.GetTimestamp();
        if (history.HasReachedServer && servers.ExpectsConnection(now))
        {
            await WaitForAnyAsync(call, servers.Connecting(now)).ConfigureAwait(false);
            return;
        }

        if (servers.Allow(RetryAction.Wait))
        {
            await call.PauseAsync(history.TakePause() + BackOff.Growing(Pause, history.Returns++, LongestPause, _pool.Random)).ConfigureAwait(false);
            return;
        }

        var shortage = selector.CreateFault(servers.Excluded);
        if (HasOtherServer(call))
        {
            // It has come since the check above, so the fault is wrong.
            return;
        }

        var isFull = shortage.Status == RpcStatusCode.ResourceExhausted;
        var waits = !isFull && !RetryPolicy.IsUnknownMethod(history.Fault) && (AwaitsReplacement(call) || call.WaitsForReady);
        if (servers.Connecting(now) is { Count: > 0 } connecting)
        {
            await WaitForAnyAsync(call, connecting).ConfigureAwait(false);
        }
        else if (waits)
        {
            await call.PauseAsync(Pause).ConfigureAwait(false);
        }
        else
        {
            call.ThrowIfEnded();
            throw history.Fault is null || (isFull && !call.MayHaveExecuted)
                ? call.Conclude(shortage, received: null)
                : call.Conclude(history.Fault, history.Received);
        }

        if (waits)
        {
            history.IsWaiting = true;
            servers.AllowAllBut(recorder.Unimplemented.Of(call.Method));
            _pool.Refresh();
        }
    }

    /// <summary>
    /// Whether a call that no server has taken should wait for the news of a replacement. It leaves the caller part of its time, so that
    /// the caller learns the cause instead of DeadlineExceeded.
    /// </summary>
    private bool AwaitsReplacement(ClientCall call)
    {
        if (_pool.IsFixed || recorder.Outage.Note(selector.Health.EmptySince) is not { } outage)
        {
            return false;
        }

        // If the target has answered other calls in between, the servers refuse this one, and a replacement won't help.
        var isSameOutage = (call.History.AwaitedOutage ??= outage) == outage;
        return isSameOutage && call.History.Attempts == 0 && !(call.Remaining < call.Timeout / 2) && !(call.Remaining < 2 * Pause);
    }
}
