using System.Buffers.Binary;
using System.Net;
using RpcNet.Cluster.Links;
using RpcNet.Framing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cluster.Agents;

/// <summary>A caller's connections to one hub. It follows the hub's agents on the first, and opens tunnels on all.</summary>
internal sealed class HubWatch(HubAddress hub, AgentAccess access) : IAsyncDisposable
{
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<HubConnection> _connections = [];
    private readonly CancellationTokenSource _closing = new();
    private Task _adding = Task.CompletedTask;

    /// <summary>Whether no call can reach the hub, because all connections are silent.</summary>
    public bool IsSilent()
    {
        lock (_gate)
        {
            var open = _connections.FindAll(static c => !c.Transport.Closed.IsCompleted);
            return open.Count > 0 && open.TrueForAll(static c => c.Status.State == PeerState.Silent);
        }
    }

    /// <summary>Reports each change until the connection fails. Then all of the hub's agents are absent.</summary>
    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public async Task RunAsync(Action<AgentNotice, AgentRoute?> report, CancellationToken stop)
    {
        var first = await AddAsync(HubRequest.Watch, stop).ConfigureAwait(false);
        var routes = new Dictionary<long, AgentRoute>();
        var former = new List<AgentRoute>();
        try
        {
            while (true)
            {
                var (read, next) = await ReadAsync(first, stop).ConfigureAwait(false);
                using var fields = read;
                if (fields is null)
                {
                    // The hub is silent, or wants a new connection, for example before a certificate expires. The new list replaces the routes.
                    first = next ?? await AddAsync(HubRequest.Watch, stop).ConfigureAwait(false);
                    former.AddRange(routes.Values);
                    routes.Clear();
                    continue;
                }

                var notice = (AgentNotice)fields.ReadByte();
                var handle = fields.ReadInt64();
                if (notice == AgentNotice.State)
                {
                    var changed = routes.GetValueOrDefault(handle);
                    changed?.Status.Set((PeerState)Math.Min(fields.ReadByte(), (byte)PeerState.Silent));
                    report(notice, changed);
                    continue;
                }

                // No more news comes of a route that has ended, and its running calls go on.
                routes.Remove(handle, out var route);
                route?.Status.Set(PeerState.Alive);
                if (notice == AgentNotice.Present)
                {
                    var record = AgentRecord.Read(fields) with
                    {
                        Address = IPEndPoint.Parse(fields.ReadString()),
                        Since = DateTimeOffset.FromUnixTimeMilliseconds(fields.ReadInt64()),
                        Certificate = Link.HasMore(fields) ? CertificateTerm.Read(fields) : throw new IOException(OldPeers.Describe("the hub")),
                    };
                    var status = new PeerStatus();
                    route = new AgentRoute(hub.Id, record, status, (outdated, token) => OpenAsync(handle, status, outdated, token));
                    routes[handle] = route;
                }
                else if (notice == AgentNotice.Complete)
                {
                    former.ForEach(old => report(AgentNotice.Absent, old));
                    former.Clear();
                }

                report(notice, route);
            }
        }
        finally
        {
            routes.Values.Concat(former).ToList().ForEach(route => report(AgentNotice.Absent, route));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _adding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync(_connections).ConfigureAwait(false);
        _closing.Dispose();
    }

    private static Task DisposeAsync(List<HubConnection> all) => Task.WhenAll(all.ConvertAll(static c => c.DisposeAsync().AsTask()));

    /// <returns>The hub's next notice, or a new connection if the hub is silent and can be reached by that.</returns>
    private async Task<(BinaryReader? Fields, HubConnection? Next)> ReadAsync(HubConnection current, CancellationToken stop)
    {
        var reading = current.Control.ReadFieldsAsync(stop).AsTask();
        if (reading.IsCompleted)
        {
            return (await reading.ConfigureAwait(false), null);
        }

        using var decided = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var bypassing = BypassAsync(current, decided.Token);
        await Task.WhenAny(reading, bypassing).ConfigureAwait(false);
        await decided.CancelAsync().ConfigureAwait(false);
        await Link.IgnoreFailureAsync(bypassing).ConfigureAwait(false);
        if (!bypassing.IsCompletedSuccessfully)
        {
            return (await reading.ConfigureAwait(false), null);
        }

        _ = Link.IgnoreFailureAsync(reading);
        return (null, await bypassing.ConfigureAwait(false));
    }

    private async Task<HubConnection> BypassAsync(HubConnection current, CancellationToken stop)
    {
        while (true)
        {
            await current.Status.WhenSilentAsync(stop).ConfigureAwait(false);
            var attempt = current.BypassAsync(token => AddAsync(HubRequest.Watch, token), stop);
            await Link.IgnoreFailureAsync(attempt).ConfigureAwait(false);
            if (attempt is { IsCompletedSuccessfully: true, Result: { } added })
            {
                return added;
            }

            await Task.Delay(s_pauseAfterFailure, access.Time, stop).ConfigureAwait(false);
        }
    }

    private async Task<HubConnection> AddAsync(HubRequest request, CancellationToken stop)
    {
        var added = await HubConnection.OpenAsync(
            access.Transport, access.CreateOptions(hub), Write, access.Time, stop).ConfigureAwait(false);
        List<HubConnection> closed;
        lock (_gate)
        {
            closed = _connections.FindAll(static c => c.Transport.Closed.IsCompleted || c is { IsReplaced: true, HasTunnels: false });
            _connections.RemoveAll(closed.Contains);
            _connections.ForEach(c => c.IsReplaced |= request == HubRequest.Watch);
            _connections.Add(added);
        }

        await DisposeAsync(closed).ConfigureAwait(false);
        return added.FreeStreams > 0 ? added : throw new IOException("its limit of calls for a connection leaves no room for agents");

        void Write(BinaryWriter writer)
        {
            writer.Write((byte)request);
            writer.Write(hub.Cluster ?? "");

            // Says that this caller understands AgentNotice.State.
            writer.Write(true);

            // A process outside the cluster never learns of a successor, so it takes the hub that now has the address.
            if (hub.Cluster is not null)
            {
                writer.Write(hub.Id);
            }
        }
    }

    private async Task<Carrier> OpenAsync(long handle, PeerStatus atHub, Task outdated, CancellationToken cancellationToken)
    {
        if (hub.Local?.Get(handle) is { } agent)
        {
            var own = await agent.OpenAsync(cancellationToken).ConfigureAwait(false);
            return new Tunnel(own, agent.Connection, () => agent.Release(own)) { Outdated = outdated, Hops = [agent.Status] };
        }

        var connection = await ReserveAsync(cancellationToken).ConfigureAwait(false);
        ITransportStream? stream = null;
        try
        {
            stream = await connection.Transport.OpenStreamAsync(TransportStreamDirection.Bidirectional, cancellationToken)
                .ConfigureAwait(false);
            var header = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(header, handle);
            await stream.WriteAsync(header, endStream: false, cancellationToken).ConfigureAwait(false);
            return new Tunnel(stream, connection.Transport, Release) { Outdated = outdated, Hops = [connection.Status, atHub] };
        }
        catch
        {
            if (stream is not null)
            {
                await stream.DisposeAsync().ConfigureAwait(false);
            }

            Release();
            throw;
        }

        void Release()
        {
            lock (_gate)
            {
                connection.FreeStreams++;
            }
        }
    }

    private async Task<HubConnection> ReserveAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_closing.IsCancellationRequested)
                {
                    throw new TransportException(TransportError.ConnectionAborted, $"the connection to its member {hub.Id} was lost");
                }

                var free = _connections.Find(static c => c is { FreeStreams: > 0, IsReplaced: false, Transport.Closed.IsCompleted: false });
                if (free is not null)
                {
                    free.FreeStreams--;
                    return free;
                }

                _adding = _adding.IsCompleted ? BackgroundTasks.RunDetached(() => AddAsync(HubRequest.Call, _closing.Token)) : _adding;
            }

            await _adding.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
