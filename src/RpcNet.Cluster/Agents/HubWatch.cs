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
        try
        {
            while (true)
            {
                using var fields = await first.Control.ReadFieldsAsync(stop).ConfigureAwait(false) ?? throw new EndOfStreamException();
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

                report(notice, route);
            }
        }
        finally
        {
            routes.Values.ToList().ForEach(route => report(AgentNotice.Absent, route));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _adding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_connections.ConvertAll(static c => c.DisposeAsync().AsTask())).ConfigureAwait(false);
        _closing.Dispose();
    }

    private async Task<HubConnection> AddAsync(HubRequest request, CancellationToken stop)
    {
        var added = await HubConnection.OpenAsync(
            access.Transport, access.CreateOptions(hub), writer => writer.Write((byte)request), access.Time, stop).ConfigureAwait(false);
        lock (_gate)
        {
            _connections.Add(added);
        }

        return added.FreeStreams > 0 ? added : throw new IOException("its limit of calls for a connection leaves no room for agents");
    }

    private async Task<Carrier> OpenAsync(long handle, Task outdated, CancellationToken cancellationToken)
    {
        if (hub.Local?.Get(handle) is { } agent)
        {
            var own = await agent.OpenAsync(cancellationToken).ConfigureAwait(false);
            return new Tunnel(own, agent.Connection, agent.Release) { Outdated = outdated };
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
                if (_connections[0].Transport.Closed.IsCompleted || _closing.IsCancellationRequested)
                {
                    throw new TransportException(TransportError.ConnectionAborted, $"the connection to its member {hub.Id} was lost");
                }

                if (_connections.Find(static c => c.FreeStreams > 0 && !c.Transport.Closed.IsCompleted) is { } free)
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
