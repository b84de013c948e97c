using System.Net;
using System.Net.Sockets;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

/// <summary>The transport of one process on an <see cref="InMemoryNetwork"/>.</summary>
/// <remarks>
/// It runs the streams, flow control and keep-alives of the TCP engine over pipes. Certificates are selected and validated, but nothing is
/// encrypted. Messages of one connection and direction arrive in order, even across streams.
/// </remarks>
public sealed partial class InMemoryTransport : ITransport
{
    private readonly Lock _gate = new();
    private readonly HashSet<InMemoryListener> _listeners = [];
    private readonly HashSet<InMemoryCarrier> _carriers = [];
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

    private TcpConnections Connections => field ??= new TcpConnections(Network.Logger, Time);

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

    internal void Remove(InMemoryCarrier carrier)
    {
        lock (_gate)
        {
            _carriers.Remove(carrier);
        }
    }

    internal void ResetConnections() => Array.ForEach(Copy(_carriers), static carrier => carrier.Break());

    internal void Kill()
    {
        lock (_gate)
        {
            _killed = true;
        }

        Array.ForEach(Copy(_carriers), Close);

        // A halted host closes its listeners when it's disposed. If they failed, it would set this process's exit code.
        if (!_halted)
        {
            Array.ForEach(Copy(_listeners), static listener => listener.Close());
        }
    }

    internal void Halt()
    {
        _halted = true;
        Array.ForEach(Copy(_carriers), Close);
        Array.ForEach(Copy(_listeners), Network.Unbind);
    }

    private InMemoryCarrier Add(InMemoryCarrier carrier)
    {
        lock (_gate)
        {
            _carriers.Add(carrier);
        }

        if (IsKilled || IsHalted)
        {
            Close(carrier);
        }

        return carrier;
    }

    private void Close(InMemoryCarrier carrier) => carrier.Close(IsKilled ? DescribeKill() : null);

    private T[] Copy<T>(HashSet<T> items)
    {
        lock (_gate)
        {
            return [.. items];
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
            throw DescribeKill();
        }
    }

    private TransportException DescribeKill() => new(TransportError.Disposed, $"The transport '{Host}' was killed.");

    private IPEndPoint LocalEndPointTowards(IPAddress remote)
    {
        var address = !IPAddress.IsLoopback(remote) ? Address
            : remote.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback
            : IPAddress.Loopback;
        return new IPEndPoint(address, Network.NextPort());
    }
}
