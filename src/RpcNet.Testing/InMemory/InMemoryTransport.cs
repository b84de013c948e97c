using System.Net;
using System.Net.Sockets;
using RpcNet.Transports;

namespace RpcNet.Testing.InMemory;

/// <summary>The transport of one process on an <see cref="InMemoryNetwork"/>.</summary>
/// <remarks>
/// Implements the whole contract of <see cref="ITransport"/>, including certificate selection and validation, but doesn't encrypt anything.
/// Messages of one connection and direction arrive in order, even across streams.
/// </remarks>
public sealed partial class InMemoryTransport : ITransport
{
    private readonly Lock _gate = new();
    private readonly HashSet<InMemoryListener> _listeners = [];
    private readonly HashSet<InMemoryConnection> _connections = [];
    private bool _killed;
    private volatile bool _halted;
    private volatile bool _reading = true;

    internal InMemoryTransport(InMemoryNetwork network, string host, IPAddress address, TimeProvider time)
    {
        Time = time;
        Network = network;
        Host = host;
        Address = address;
    }

    /// <inheritdoc />
    public string Name => "InMemory";

    /// <summary>The host name that other transports can resolve.</summary>
    public string Host { get; }

    /// <summary>This transport's own address, in addition to the loopback addresses.</summary>
    public IPAddress Address { get; }

    internal InMemoryNetwork Network { get; }

    /// <summary>The clock for this side's handshakes, keep-alives and idle timeouts.</summary>
    internal TimeProvider Time { get; }

    /// <summary>Whether the process was killed.</summary>
    internal bool IsHalted => _halted;

    internal bool IsKilled => Volatile.Read(ref _killed);

    /// <summary>Whether the whole machine stands still, so that peers can't tell it from one that has failed.</summary>
    internal bool IsSuspended { get; set; }

    /// <summary>False while the process is paused. Messages to it wait.</summary>
    internal bool IsReading
    {
        get => _reading;
        set => _reading = value;
    }

    /// <inheritdoc />
    public ValueTask<ITransportListener> ListenAsync(
        TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ITransportListener>(cancellationToken);
        }

        return new(Listen(options));
    }

    internal bool Owns(IPAddress address) => IPAddress.IsLoopback(address) || Address.Equals(address);

    internal void Remove(InMemoryListener listener)
    {
        lock (_gate)
        {
            _listeners.Remove(listener);
        }
    }

    internal void Remove(InMemoryConnection connection)
    {
        lock (_gate)
        {
            _connections.Remove(connection);
        }
    }

    internal void Kill()
    {
        InMemoryListener[] listeners;
        InMemoryConnection[] connections;
        lock (_gate)
        {
            _killed = true;

            // A halted host closes its listeners when it's disposed. If they failed, it would set this process's exit code.
            listeners = _halted ? [] : [.. _listeners];
            connections = [.. _connections];
        }

        foreach (var connection in connections)
        {
            connection.Kill();
        }

        foreach (var listener in listeners)
        {
            listener.Close();
        }
    }

    internal void Halt()
    {
        InMemoryListener[] listeners;
        InMemoryConnection[] connections;
        lock (_gate)
        {
            _halted = true;
            listeners = [.. _listeners];
            connections = [.. _connections];
        }

        foreach (var connection in connections)
        {
            connection.Halt();
        }

        foreach (var listener in listeners)
        {
            Network.Unbind(listener);
        }
    }

    internal void Add(InMemoryConnection connection)
    {
        lock (_gate)
        {
            ThrowIfKilled();
            _connections.Add(connection);
        }
    }

    private InMemoryListener Listen(TransportListenerOptions options)
    {
        var address = options.EndPoint.Address;
        if (!Owns(address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any))
        {
            throw new TransportException(
                TransportError.AddressUnavailable, $"The address {address} does not belong to '{Host}'.");
        }

        var listener = new InMemoryListener(this, options);
        lock (_gate)
        {
            ThrowIfKilled();
            if (Network.TryBind(listener, options.EndPoint) is not { } bound)
            {
                throw new TransportException(TransportError.AddressInUse, $"The address {options.EndPoint} is already in use.");
            }

            listener.LocalEndPoint = bound;
            _listeners.Add(listener);
        }

        return listener;
    }

    private void ThrowIfKilled()
    {
        if (_killed)
        {
            throw new TransportException(TransportError.Disposed, $"The transport '{Host}' was killed.");
        }
    }

    private IPEndPoint LocalEndPointTowards(IPAddress remote)
    {
        var address = !IPAddress.IsLoopback(remote) ? Address
            : remote.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback
            : IPAddress.Loopback;
        return new IPEndPoint(address, Network.NextPort());
    }
}
