using System.Buffers.Binary;
using System.Net;
using RpcNet.Cluster.Links;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cluster.Agents;

/// <summary>A caller's connections to one hub. It follows the hub's agents on the first, and opens tunnels on all.</summary>
internal sealed class HubWatch(HubAddress hub, AgentAccess access) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<HubConnection> _connections = [];
    private readonly CancellationTokenSource _closing = new();
    private Task _adding = Task.CompletedTask;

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
                using var fields = await first.Control.ReadFieldsAsync(stop).ConfigureAwait(false);
                if (fields is null)
                {
                    // The hub wants a new connection, for example before a certificate expires. Its list replaces the routes.
                    first = await AddAsync(HubRequest.Watch, stop).ConfigureAwait(false);
                    former.AddRange(routes.Values);
                    routes.Clear();
                    continue;
                }

                var notice = (AgentNotice)fields.ReadByte();
                var handle = fields.ReadInt64();
                routes.Remove(handle, out var route);
                if (notice == AgentNotice.Present)
                {
                    var record = AgentRecord.Read(fields) with
                    {
                        Address = IPEndPoint.Parse(fields.ReadString()),
                        Since = DateTimeOffset.FromUnixTimeMilliseconds(fields.ReadInt64()),
                    };
                    route = new AgentRoute(hub.Id, record, (outdated, token) => OpenAsync(handle, outdated, token));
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

    private async Task<HubConnection> AddAsync(HubRequest request, CancellationToken stop)
    {
        var added = await HubConnection.OpenAsync(
            access.Transport, access.CreateOptions(hub), Write, access.Time, stop).ConfigureAwait(false);
        List<HubConnection> closed;
        lock (_gate)
        {
            closed = _connections.FindAll(static c => c.Transport.Closed.IsCompleted);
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
        }
    }

    private async Task<Carrier> OpenAsync(long handle, Task outdated, CancellationToken cancellationToken)
    {
        if (hub.Local?.Get(handle) is { } agent)
        {
            var own = await agent.OpenAsync(cancellationToken).ConfigureAwait(false);
            return new Tunnel(own, agent.Connection, () => agent.Release(own)) { Outdated = outdated };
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
            return new Tunnel(stream, connection.Transport, Release) { Outdated = outdated };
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
