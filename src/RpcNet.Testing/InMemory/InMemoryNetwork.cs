using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing.InMemory;

/// <summary>
/// An in-memory network of transports and the links between them, which can delay, lose and hold messages. All delays, handshake timeouts
/// and idle timeouts use one <see cref="TimeProvider"/>, and all random choices use one seed.
/// </summary>
/// <remarks>
/// <para>
/// All members may be called concurrently. All transports share the loopback addresses, like processes on one machine. Each transport also
/// has its own address, and a host name that other transports can resolve.
/// </para>
/// <para>
/// With a fake clock, advance in steps no longer than the shortest keep-alive interval, and call <see cref="WaitForIdleAsync"/> before each
/// step. A clock that jumps past an idle timeout closes the connection. Runs are repeatable as long as the thread pool runs continuations
/// in the same order.
/// </para>
/// </remarks>
public sealed partial class InMemoryNetwork
{
    private const int FirstEphemeralPort = 49152;

    private readonly Lock _gate = new();
    private readonly Random _random;
    private readonly List<InMemoryTransport> _transports = [];
    private readonly Dictionary<(InMemoryTransport From, InMemoryTransport To), Link> _links = [];
    private readonly Dictionary<IPEndPoint, InMemoryListener> _listeners = [];
    private volatile LinkConditions _conditions = LinkConditions.Perfect;
    private int _lastPort = FirstEphemeralPort - 1;
    private int _lastHost;

    /// <summary>Creates a network without delays.</summary>
    /// <param name="seed">The seed of random jitter and losses.</param>
    /// <param name="time">
    /// The clock for all delays and timeouts. The default is real time, but it almost stops while the machine is too busy to run the process.
    /// </param>
    /// <param name="loggers">Where refused handshakes are logged.</param>
    public InMemoryNetwork(int seed = 1, TimeProvider? time = null, ILoggerFactory? loggers = null)
    {
        _random = new Random(seed);
        Time = time ?? ProcessTime.Shared;
        Logger = SafeLogger.Create<InMemoryNetwork>(loggers);
    }

    /// <summary>The conditions of every link that has none of its own. A change applies from the next message on.</summary>
    public LinkConditions Conditions
    {
        get => _conditions;
        set => _conditions = value.Validated();
    }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    /// <summary>Counts the work of the test cluster that uses this network; null outside a test cluster.</summary>
    internal WorkTracker? Tracker { get; init; }

    /// <summary>Creates a transport with that host name and its own address in 10.0.0.0/8.</summary>
    public InMemoryTransport CreateTransport(string host)
    {
        ArgumentException.ThrowIfNullOrEmpty(host);
        return Add(new InMemoryTransport(this, host, NextAddress(), Time));
    }

    /// <summary>
    /// Creates a transport with that address, which is also its host name. Several transports may share an address, like processes on one
    /// machine.
    /// </summary>
    public InMemoryTransport CreateTransport(IPAddress address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return Add(new InMemoryTransport(this, address.ToString(), address, Time));
    }

    /// <summary>Sets the conditions of one direction of a link; null applies <see cref="Conditions"/> again.</summary>
    public void SetConditions(InMemoryTransport from, InMemoryTransport to, LinkConditions? conditions) =>
        GetLink(from, to).Conditions = conditions?.Validated();

    /// <summary>Cuts both directions of a link. Messages wait until <see cref="Heal"/>, or until their connection ends.</summary>
    public void Partition(InMemoryTransport one, InMemoryTransport other)
    {
        PartitionOneWay(one, other);
        PartitionOneWay(other, one);
    }

    /// <summary>Cuts one direction of a link.</summary>
    public void PartitionOneWay(InMemoryTransport from, InMemoryTransport to) => GetLink(from, to).Cut();

    /// <summary>Cuts a transport off from all other existing transports.</summary>
    public void Isolate(InMemoryTransport transport)
    {
        InMemoryTransport[] others;
        lock (_gate)
        {
            others = [.. _transports.Where(t => t != transport)];
        }

        foreach (var other in others)
        {
            Partition(transport, other);
        }
    }

    /// <summary>Restores both directions of a link, and sends the messages that waited.</summary>
    public void Heal(InMemoryTransport one, InMemoryTransport other)
    {
        GetLink(one, other).Heal();
        GetLink(other, one).Heal();
    }

    /// <summary>Restores every link.</summary>
    public void HealAll()
    {
        Link[] links;
        lock (_gate)
        {
            links = [.. _links.Values];
        }

        foreach (var link in links)
        {
            link.Heal();
        }
    }

    /// <summary>
    /// Resets all connections of a transport, as a firewall or a restarting proxy does. Messages under way are lost. RpcNet's clients
    /// dial again, and their calls go on.
    /// </summary>
    public void ResetConnections(InMemoryTransport transport)
    {
        ArgumentNullException.ThrowIfNull(transport);
        using var scope = Tracker?.Enter();
        transport.ResetConnections();
    }

    /// <summary>
    /// Kills a transport, as SIGKILL kills a process. Its listeners disappear, and its connections end without a reason. Peers notice
    /// that at once if they can reach its machine. At its own end, every operation fails with Disposed. A new transport may use its
    /// address.
    /// </summary>
    public void Kill(InMemoryTransport transport)
    {
        ArgumentNullException.ThrowIfNull(transport);
        lock (_gate)
        {
            _transports.Remove(transport);
        }

        transport.Kill();
    }

    /// <summary>
    /// Like <see cref="Kill"/>, but operations that the transport's own side awaits never complete, as in a killed process. A later
    /// <see cref="Kill"/> frees it.
    /// </summary>
    internal void Halt(InMemoryTransport transport)
    {
        lock (_gate)
        {
            _transports.Remove(transport);
        }

        transport.Halt();
    }

    /// <summary>Sets whether the transport reads. While it doesn't, messages to it wait.</summary>
    internal void SetReading(InMemoryTransport transport, bool reading)
    {
        transport.IsReading = reading;
        if (!reading)
        {
            return;
        }

        Link[] links;
        lock (_gate)
        {
            links = [.. _links.Where(l => l.Key.To == transport).Select(static l => l.Value)];
        }

        foreach (var link in links)
        {
            link.Release();
        }
    }

    /// <summary>Creates a transport whose timers use their own clock. It replaces a killed transport with the same address.</summary>
    internal InMemoryTransport CreateTransport(string host, IPAddress address, TimeProvider time) =>
        Add(new InMemoryTransport(this, host, address, time));

    internal bool DelaysEveryLink()
    {
        lock (_gate)
        {
            return !Conditions.IsDirect && !_links.Values.Any(static link => link.IsDirect);
        }
    }

    /// <summary>An unused address.</summary>
    internal IPAddress NextAddress()
    {
        var number = Interlocked.Increment(ref _lastHost);
        return new IPAddress([10, (byte)(number >> 16), (byte)(number >> 8), (byte)number]);
    }

    internal TimeSpan NextDelay(LinkConditions conditions)
    {
        if (conditions.IsDirect)
        {
            return TimeSpan.Zero;
        }

        lock (_random)
        {
            return conditions.NextDelay(_random);
        }
    }

    internal Link GetLink(InMemoryTransport from, InMemoryTransport to)
    {
        ArgumentNullException.ThrowIfNull(from);
        ArgumentNullException.ThrowIfNull(to);
        lock (_gate)
        {
            if (!_links.TryGetValue((from, to), out var link))
            {
                _links.Add((from, to), link = new Link(this, to));
            }

            return link;
        }
    }

    /// <summary>The addresses of a host name; empty when no transport has that name.</summary>
    internal IPAddress[] Resolve(string host)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return [literal];
        }

        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            return [IPAddress.Loopback, IPAddress.IPv6Loopback];
        }

        lock (_gate)
        {
            return
            [
                .. _transports.Where(t => t.Host.Equals(host, StringComparison.OrdinalIgnoreCase))
                    .Select(t => t.Address)
                    .Distinct(),
            ];
        }
    }

    /// <summary>Binds a listener; port 0 chooses a free port. Returns null when the port is in use.</summary>
    internal IPEndPoint? TryBind(InMemoryListener listener, IPEndPoint wanted)
    {
        lock (_gate)
        {
            var endPoint = wanted.Port == 0 ? new IPEndPoint(wanted.Address, NextPort()) : wanted;
            return _listeners.TryAdd(endPoint, listener) ? endPoint : null;
        }
    }

    /// <summary>Frees a listener's port, unless another listener has bound it since.</summary>
    internal void Unbind(InMemoryListener listener)
    {
        lock (_gate)
        {
            if (_listeners.GetValueOrDefault(listener.LocalEndPoint) == listener)
            {
                _listeners.Remove(listener.LocalEndPoint);
            }
        }
    }

    internal InMemoryListener? FindListener(IPEndPoint endPoint)
    {
        lock (_gate)
        {
            if (_listeners.TryGetValue(endPoint, out var listener))
            {
                return listener;
            }

            return _listeners.FirstOrDefault(l =>
                l.Key.Port == endPoint.Port
                && (l.Key.Address.Equals(IPAddress.Any) || l.Key.Address.Equals(IPAddress.IPv6Any))
                && l.Value.Transport.Owns(endPoint.Address)).Value;
        }
    }

    internal int NextPort()
    {
        lock (_gate)
        {
            do
            {
                _lastPort = _lastPort == IPEndPoint.MaxPort ? FirstEphemeralPort : _lastPort + 1;
            }
            while (_listeners.Keys.Any(e => e.Port == _lastPort));
            return _lastPort;
        }
    }

    private InMemoryTransport Add(InMemoryTransport transport)
    {
        lock (_gate)
        {
            _transports.Add(transport);
        }

        return transport;
    }
}
