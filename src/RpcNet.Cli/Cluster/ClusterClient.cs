using System.CommandLine;
using System.Runtime.CompilerServices;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>Asks a member about its cluster, and another one if it stops or falls silent while somebody watches.</summary>
internal sealed class ClusterClient : IAsyncDisposable
{
    private static readonly TimeSpan GlanceTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A stream is also quiet while nothing changes, so after this time the member is asked whether it still answers.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(2);

    /// <summary>The time for that answer, and to connect to another member. A member itself waits 2 s for the others.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(4);

    private readonly string _namedAddress;
    private readonly ConnectionSettings _settings;
    private readonly ToolConsole _console;
    private ServerConnection _connection;

    /// <summary>The last view of any call. It has the members to move to.</summary>
    private ClusterView _known = ClusterView.Empty;

    private ClusterClient(string address, ConnectionSettings settings, ToolConsole console, ServerConnection connection) =>
        (Address, _namedAddress, _settings, _console, _connection) = (address, address, settings, console, connection);

    /// <summary>The member that answers.</summary>
    public string Address { get; private set; }

    private IAdminService Service => _connection.Channel.CreateClient<IAdminService>();

    /// <summary>Connects to the member that the user named.</summary>
    public static async Task<ClusterClient> ConnectAsync(ClusterOptions options, ParseResult result, ToolConsole console, CancellationToken cancellationToken)
    {
        var (address, settings) = (options.GetAddress(result), options.Connection.Read(result));
        return new ClusterClient(address, settings, console, await ServerConnection.OpenAsync(address, settings, console, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Connects to another member, or to agents, in the same way.</summary>
    /// <exception cref="RpcFaultException">It can't be reached.</exception>
    public Task<ServerConnection> OpenAsync(string address, CancellationToken cancellationToken) =>
        ServerConnection.OpenAsync(address, _settings with { Cluster = Address }, _console, cancellationToken);

    /// <summary>Makes one call.</summary>
    /// <exception cref="RpcFaultException">The call failed. The message says what to do.</exception>
    public async Task<T> CallAsync<T>(Func<IAdminService, ValueTask<T>> call)
    {
        try
        {
            return await call(Service).ConfigureAwait(false);
        }
        catch (RpcFaultException e) when (IsWithoutAdmin(e))
        {
            throw Explain(e);
        }
    }

    /// <summary>Returns the cluster as it is now.</summary>
    public async Task<ClusterView> ReadAsync(WatchRequest request, CancellationToken cancellationToken) =>
        _known = ClusterView.Empty.Apply(await CallAsync(service => service.WatchAsync(request, cancellationToken).FirstAsync(cancellationToken)).ConfigureAwait(false));

    /// <summary>Returns the members, or no members if the user may not watch or the answer takes long.</summary>
    public async Task<ClusterView> TryReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _known = ClusterView.Empty.Apply(
                await Service.WithTimeout(GlanceTimeout).WatchAsync(new WatchRequest(), cancellationToken).FirstAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (RpcFaultException)
        {
            return ClusterView.Empty;
        }
    }

    /// <summary>Returns the cluster after each change. When the member stops or falls silent, another one goes on.</summary>
    public async IAsyncEnumerable<ClusterView> FollowAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var view = ClusterView.Empty;
            using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var updates = Service.WithTimeout(Timeout.InfiniteTimeSpan).WatchAsync(request with { Follow = true }, call.Token).GetAsyncEnumerator(call.Token);
            await using (updates.ConfigureAwait(false))
            {
                while (await NextOrMoveAsync(updates, call, cancellationToken).ConfigureAwait(false))
                {
                    view = view.Apply(updates.Current);
                    _known = view;
                    yield return view;
                }
            }
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static bool IsWithoutAdmin(RpcFaultException fault) => fault is { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false };

    private RpcFaultException Explain(RpcFaultException fault) => new(
        fault.Status,
        $"{Address} isn't a member of a cluster, or its version of RpcNet can't do this. Ask another member with --cluster.",
        innerException: fault);

    /// <summary>Waits for a stream's next message. Returns false if the client has moved to another member instead.</summary>
    private async Task<bool> NextOrMoveAsync(IAsyncEnumerator<ClusterUpdate> updates, CancellationTokenSource call, CancellationToken cancellationToken)
    {
        var next = updates.MoveNextAsync().AsTask();
        var reason = "it's stopping";
        try
        {
            var hasWarned = false;
            while (await FallsSilentAsync(next, cancellationToken).ConfigureAwait(false))
            {
                if (!hasWarned)
                {
                    hasWarned = true;
                    await WarnAsync($"{Address} is silent. Waiting for it or for another member").ConfigureAwait(false);
                }

                // Silence never ends the command: the member may be at a breakpoint, or this machine's network may be away.
                if (await TryMoveAsync("it's silent", next, cancellationToken).ConfigureAwait(false))
                {
                    return false;
                }
            }

            if (await next.ConfigureAwait(false))
            {
                return true;
            }
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unavailable)
        {
            reason = e.Message;
        }
        catch (RpcFaultException e) when (IsWithoutAdmin(e))
        {
            throw Explain(e);
        }
        finally
        {
            if (!next.IsCompleted)
            {
                await call.CancelAsync().ConfigureAwait(false);
            }

            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await TryMoveAsync(reason, pending: null, cancellationToken).ConfigureAwait(false)
            ? false
            : throw new RpcFaultException(RpcStatusCode.Unavailable, $"{Address} no longer answers ({reason}), and neither does another member.");
    }

    /// <summary>Returns false when the stream has a message or has ended, and true if the member leaves a question unanswered before.</summary>
    private async Task<bool> FallsSilentAsync(Task next, CancellationToken cancellationToken)
    {
        while (true)
        {
            await next.WaitAsync(QuietTime, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (next.IsCompleted)
            {
                return false;
            }

            try
            {
                // Every version has this call, and it needs the same rights as the stream.
                await Service.WithTimeout(AnswerTimeout).WatchAsync(new WatchRequest(), cancellationToken).FirstAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException e) when (e.Status is RpcStatusCode.DeadlineExceeded or RpcStatusCode.Unavailable)
            {
                return !next.IsCompleted;
            }
            catch (RpcFaultException)
            {
                // A refusal is an answer too.
            }
        }
    }

    /// <summary>Moves to the first other member that answers, unless the <paramref name="pending"/> message arrives before.</summary>
    private async Task<bool> TryMoveAsync(string reason, Task? pending, CancellationToken cancellationToken)
    {
        foreach (var (address, member) in ListCandidates().TakeWhile(_ => pending?.IsCompletedSuccessfully != true))
        {
            if (await TryOpenAsync(address, cancellationToken).ConfigureAwait(false) is not { } connection)
            {
                continue;
            }

            if (!IsAnotherMember(connection, member))
            {
                await connection.DisposeAsync().ConfigureAwait(false);
                continue;
            }

            await WarnAsync($"{Address} no longer answers ({reason}). Asking {address}").ConfigureAwait(false);
            Address = address;
            await Interlocked.Exchange(ref _connection, connection).DisposeAsync().ConfigureAwait(false);
            return true;
        }

        return false;
    }

    /// <summary>The addresses to try. The one that the user named has no member, because it may lead to any.</summary>
    private IEnumerable<(string Address, MemberInfo? Member)> ListCandidates()
    {
        // The oldest member remembers the most events.
        var members = _known.Members.Values.Where(m => m.Address is not null && m.Id != _known.Last.Observer)
            .OrderBy(static m => m.State != MemberState.Alive || m.Problem is not null).ThenBy(static m => m.Generation)
            .Select(static m => (m.Address!, (MemberInfo?)m));
        return _namedAddress == Address ? members.Append((_namedAddress, null)) : members.Prepend((_namedAddress, null));
    }

    private bool IsAnotherMember(ServerConnection connection, MemberInfo? expected)
    {
        if (expected is not null)
        {
            return connection.Channel.FindMismatch(expected.Expect(_known.Last.Cluster)) is null;
        }

        return _known.Members.GetValueOrDefault(_known.Last.Observer) is { NamesItself: true } last
            ? connection.Channel.FindMismatch(last.Expect(_known.Last.Cluster)) is not null
            : _namedAddress != Address;
    }

    private async Task<ServerConnection?> TryOpenAsync(string address, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(AnswerTimeout, TimeProvider.System);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await ServerConnection.OpenAsync(address, _settings, _console, ended.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    private Task WarnAsync(string text) => _console.Error.WriteLineAsync($"rpcnet: {text}", CancellationToken.None);
}
