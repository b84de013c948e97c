using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// Keeps open streams from silently blocking other calls to one server. A call that finds no
/// <see cref="StreamCalls.HasRoom">room</see> takes another connection, which is opened if the line stands still. If that's
/// forbidden or fails, a warning says why. Meanwhile the call keeps its place in the line of its own connection, so it never
/// waits longer than it would there.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
/// <param name="own">The channel's own connections.</param>
/// <param name="createAdditional">Creates a subchannel with one connection. Must not connect yet.</param>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer to free.")]
internal sealed partial class StreamOverflow(
    Connector[] own, RpcChannelOptions options, Func<Subchannel> createAdditional, TimeProvider time, ILogger logger) : IStreamOverflow
{
    /// <summary>Any other value was set on purpose, so further connections must not get around it.</summary>
    private static readonly int DefaultLimit = new RpcLimits().CallsPerConnection;

    /// <summary>How long calls wait before they look for room again. A shorter wait isn't worth a warning.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>A burst of shorter streams keeps queueing, which protects its server.</summary>
    private static readonly TimeSpan Standstill = TimeSpan.FromSeconds(2);

    /// <summary>How long an unused connection stays, so that a series of calls doesn't need a handshake for each.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly List<AdditionalConnection> _additional = [];
    private readonly BackgroundTasks _background = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly LogLimiter _warnings = new(time, TimeSpan.FromHours(1));

    /// <summary>The try to connect, or the pause, that all waiting calls share.</summary>
    private Task _search = Task.CompletedTask;
    private bool _isClosed;

    /// <summary>The subchannels besides the channel's own.</summary>
    public List<Subchannel> Additional
    {
        get
        {
            lock (_gate)
            {
                return _additional.ConvertAll(static a => a.Subchannel);
            }
        }
    }

    public async ValueTask<StreamAttempt> OpenAsync(
        StreamCalls full, RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        if (FindRoom(full, method, setup, out var search) is { } free)
        {
            return await free.OpenAsync(method, setup, cancellationToken).ConfigureAwait(false);
        }

        using var leaveLine = new CancellationTokenSource();
        var inLine = full.WaitInLineAsync(method, setup, leaveLine.Token, cancellationToken);
        while (search is not null)
        {
            await Task.WhenAny(inLine, search).ConfigureAwait(false);
            if (inLine.IsCompleted)
            {
                break;
            }

            if (FindRoom(full, method, setup, out search) is { } room)
            {
                await leaveLine.CancelAsync().ConfigureAwait(false);
                await ((Task)inLine).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!inLine.IsCompletedSuccessfully)
                {
                    return await room.OpenAsync(method, setup, cancellationToken).ConfigureAwait(false);
                }

                room.GiveBack(method);
                break;
            }
        }

        return await inLine.ConfigureAwait(false);
    }

    /// <inheritdoc cref="ISubchannel.CloseAsync"/>
    public async Task CloseAsync(string? reason)
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var additional in _additional.ToList())
            {
                Close(additional, reason);
            }
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        await _background.WhenDoneAsync().ConfigureAwait(false);
    }

    /// <summary>Another connection can lead to another server, but a ticket is valid only where it was issued.</summary>
    private static bool CanMove(StreamCalls from, StreamCalls to, RpcMethod method, in CallSetup setup)
    {
        var source = from.Settings.Peer.Slots;
        var target = to.Settings.Peer.Slots;
        var usesSlots = setup.Slot is not null || source?.Limits(method) == true || target?.Limits(method) == true;
        return !usesSlots || source?.ServerId == target?.ServerId;
    }

    /// <summary>Enters another connection. If none has room, makes sure that a search is under way.</summary>
    /// <param name="search">Completes when the call should look again; null if it has room, or the subchannel is closed.</param>
    private Room? FindRoom(StreamCalls full, RpcMethod method, in CallSetup setup, out Task? search)
    {
        search = null;
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            // Read first, so that a connection that has just become ready doesn't cause another one.
            var isSearching = !_search.IsCompleted;
            if (TryEnterOther(full, method, setup) is { } room)
            {
                return room;
            }

            if (!isSearching)
            {
                _search = StartSearch(full, method, setup);
                _background.Add(_search);
            }

            search = _search;
            return null;
        }
    }

    /// <summary>Prefers the oldest connections, so that the newest become idle when the load falls.</summary>
    private Room? TryEnterOther(StreamCalls full, RpcMethod method, CallSetup setup)
    {
        bool TryEnter(StreamCalls calls) => calls != full && CanMove(full, calls, method, setup) && calls.TryEnter(method);

        foreach (var connector in own)
        {
            if (connector.Ready is { } connection && TryEnter(connection.Streams))
            {
                return new Room(connection, Lease: null);
            }
        }

        foreach (var additional in _additional)
        {
            if (additional.Available is { } connection && TryEnter(connection.Streams))
            {
                return new Room(connection, additional.Use());
            }
        }

        return null;
    }

    private Task StartSearch(StreamCalls full, RpcMethod method, in CallSetup setup)
    {
        // Memory can become free without the end of a stream. The admitted calls take theirs before it's measured again.
        if (full.AdmitHeldCalls())
        {
            return Task.WhenAny(Task.Delay(Pause, time, _closing.Token));
        }

        var ownSpareCalls = SpareCalls.Count(DefaultLimit, shareOfCalls: 0, options.Memory.ShareOfHeapInUse);
        if (FindObstacle(full, ownSpareCalls, method, setup) is { } obstacle)
        {
            return BackgroundTasks.RunDetached(() => PauseAndWarnAsync(obstacle));
        }

        var now = time.GetElapsedTime(0);
        var connections = _additional.Select(static a => a.Ready?.Streams).OfType<StreamCalls>().Append(full);
        var standstill = connections.Min(c => c.MeasureStandstill(now));
        if (standstill < Standstill)
        {
            return Task.WhenAny(Task.Delay(Timestamps.RoundUp(Standstill - standstill), time, _closing.Token));
        }

        var additional = _additional.Find(static a => a.Ready is null);
        if (additional is null)
        {
            additional = new AdditionalConnection(createAdditional(), ownSpareCalls, IdleTime, time, CloseIfIdle);
            _additional.Add(additional);
        }

        var lease = additional.Use();
        return BackgroundTasks.RunDetached(() => ConnectAsync(additional.Subchannel, lease));
    }

    /// <summary>Returns why no further connection may be opened for a call, as the end of a sentence; null if one may.</summary>
    private string? FindObstacle(StreamCalls full, int ownSpareCalls, RpcMethod method, CallSetup setup)
    {
        if (full.Limit != DefaultLimit)
        {
            return $"the server has set RpcLimits.CallsPerConnection to {full.Limit}";
        }

        if (options.Limits.CallsPerConnection < DefaultLimit)
        {
            return $"the client has set RpcLimits.CallsPerConnection to {options.Limits.CallsPerConnection}";
        }

        if (ownSpareCalls == 0)
        {
            return "this process is short of memory";
        }

        // Such a connection closes after IdleTime. The next one asks the server again.
        if (_additional.Exists(static a => a.Ready is { Peer.SpareCalls: 0 }))
        {
            return "the server uses about half of its MaxConcurrentCalls or more, or is short of memory";
        }

        if (_additional.Exists(static a => a is { Ready: { Peer.SpareCalls: null }, Available: null }))
        {
            return $"the server doesn't say how much room it has, so it gets only {SpareCalls.Unstated} further calls. "
                + "Raise the client's Connections";
        }

        if (_additional.Exists(a => a.Available is { Streams.HasRoom: true } ready && !CanMove(full, ready.Streams, method, setup)))
        {
            return $"a new connection has reached another server, and {method.FullName} waits for a slot at the first one";
        }

        return null;
    }

    private async Task ConnectAsync(Subchannel subchannel, IDisposable lease)
    {
        using (lease)
        {
            try
            {
                await subchannel.ConnectAsync(ConnectionWait.Once, _closing.Token).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                await PauseAndWarnAsync(e.Message.TrimEnd('.')).ConfigureAwait(false);
            }
        }
    }

    private async Task PauseAndWarnAsync(string obstacle)
    {
        await Task.Delay(Pause, time, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isBlocked = !_closing.IsCancellationRequested && Array.Exists(own, static c => c.Ready is { Streams.HasBlockedCalls: true });
        if (isBlocked && _warnings.ShouldLog(out _))
        {
            LogCallsWait(logger, options.EndPoint.ToString()!, obstacle);
        }
    }

    private void CloseIfIdle(AdditionalConnection additional)
    {
        // Leases are taken under the lock, so an idle connection stays idle until it's removed.
        lock (_gate)
        {
            if (additional.IsIdle)
            {
                Close(additional, "it was idle");
            }
        }
    }

    private void Close(AdditionalConnection additional, string? reason)
    {
        if (_additional.Remove(additional))
        {
            _background.Add(BackgroundTasks.RunDetached(() => additional.CloseAsync(reason)));
        }
    }

    [LoggerMessage(1030, LogLevel.Warning,
        "Streaming calls and large requests to {EndPoint} are waiting, because open streams fill the connection. "
        + "The channel can't add a connection: {Reason}. This warning appears at most once an hour")]
    private static partial void LogCallsWait(ILogger logger, string endPoint, string reason);

    /// <summary>A connection that a call has entered. The call either opens its stream there, or gives the room back.</summary>
    /// <param name="Lease">Null for one of the channel's own connections.</param>
    private sealed record Room(ClientConnection Connection, IDisposable? Lease)
    {
        public async ValueTask<StreamAttempt> OpenAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
        {
            try
            {
                setup.Received?.Connection = Connection.Transport;
                var attempt = await Connection.Streams.OpenEnteredAsync(method, setup, cancellationToken).ConfigureAwait(false);
                attempt.ConnectionLease = Lease;
                return attempt;
            }
            catch
            {
                Lease?.Dispose();
                throw;
            }
        }

        public void GiveBack(RpcMethod method)
        {
            Connection.Streams.CancelEntry(method);
            Lease?.Dispose();
        }
    }
}
