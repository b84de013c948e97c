using System.CommandLine;
using System.Runtime.CompilerServices;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>Asks a member about its cluster, and another one if it stops while somebody watches.</summary>
internal sealed class ClusterClient : IAsyncDisposable
{
    private static readonly TimeSpan GlanceTimeout = TimeSpan.FromSeconds(5);

    private readonly ConnectionSettings _settings;
    private readonly ToolConsole _console;
    private ServerConnection _connection;

    private ClusterClient(string address, ConnectionSettings settings, ToolConsole console, ServerConnection connection) =>
        (Address, _settings, _console, _connection) = (address, settings, console, connection);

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
        ClusterView.Empty.Apply(await CallAsync(service => service.WatchAsync(request, cancellationToken).FirstAsync(cancellationToken)).ConfigureAwait(false));

    /// <summary>Returns the members, or no members if the user may not watch or the answer takes long.</summary>
    public async Task<ClusterView> TryReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return ClusterView.Empty.Apply(
                await Service.WithTimeout(GlanceTimeout).WatchAsync(new WatchRequest(), cancellationToken).FirstAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (RpcFaultException)
        {
            return ClusterView.Empty;
        }
    }

    /// <summary>Returns the cluster after each change. When the member stops, another one goes on.</summary>
    public async IAsyncEnumerable<ClusterView> FollowAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var view = ClusterView.Empty;
            string? reason = null;
            var updates = Service.WithTimeout(Timeout.InfiniteTimeSpan).WatchAsync(request with { Follow = true }, cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using (updates.ConfigureAwait(false))
            {
                while (true)
                {
                    try
                    {
                        if (!await updates.MoveNextAsync().ConfigureAwait(false))
                        {
                            reason = "it's stopping";
                            break;
                        }
                    }
                    catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unavailable)
                    {
                        reason = e.Message;
                        break;
                    }
                    catch (RpcFaultException e) when (IsWithoutAdmin(e))
                    {
                        throw Explain(e);
                    }

                    view = view.Apply(updates.Current);
                    yield return view;
                }
            }

            await MoveAsync(view, reason, cancellationToken).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static bool IsWithoutAdmin(RpcFaultException fault) => fault is { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false };

    private RpcFaultException Explain(RpcFaultException fault) => new(
        fault.Status, $"{Address} has no admin service. It's not a member of a cluster. Ask another member with --cluster.", innerException: fault);

    private async Task MoveAsync(ClusterView view, string reason, CancellationToken cancellationToken)
    {
        var healthy = view.Members.Values.Where(static m => m is { State: MemberState.Alive, Problem: null });
        foreach (var member in healthy.Where(m => m.Id != view.Last.Observer))
        {
            var other = member.Address!;
            ServerConnection connection;
            try
            {
                connection = await ServerConnection.OpenAsync(other, _settings, _console, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException)
            {
                continue;
            }

            if (connection.Channel.FindMismatch(member.Expect(view.Last.Cluster)) is not null)
            {
                await connection.DisposeAsync().ConfigureAwait(false);
                continue;
            }

            await _console.Error.WriteLineAsync($"rpcnet: {Address} no longer answers ({reason}). Asking {other}", CancellationToken.None)
                .ConfigureAwait(false);
            await _connection.DisposeAsync().ConfigureAwait(false);
            (_connection, Address) = (connection, other);
            return;
        }

        throw new RpcFaultException(RpcStatusCode.Unavailable, $"{Address} no longer answers ({reason}), and neither does another member.");
    }
}
