using System.Net;
using System.Text.Json;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>The versions of IP that the hosts have.</summary>
[Flags]
internal enum IpVersions
{
    V4 = 1,
    V6 = 2,
    Both = V4 | V6,
}

/// <summary>A machine of its own, as far as the network goes.</summary>
/// <param name="Name">Its host name.</param>
/// <param name="Namespace">Where its processes run.</param>
/// <param name="Cable">The router's end of its cable.</param>
/// <param name="Addresses">One, or IPv4 first.</param>
internal sealed record NetworkHost(string Name, NetworkNamespace Namespace, string Cable, IPAddress[] Addresses)
{
    public IPAddress Address => Addresses[0];
}

/// <summary>
/// Hosts around a router, as pods or virtual machines have it: each has its own addresses, no neighbours, and a route to the router.
/// What the router drops is lost silently, as is what is sent to an address without a host. Several networks can exist on one machine:
/// nothing connects them to each other or to the machine's own.
/// </summary>
internal sealed class HostNetwork : IAsyncDisposable
{
    private const string RouterMac = "02:42:00:00:00:00";

    private readonly string _prefix;
    private readonly IpVersions _versions;
    private readonly Dictionary<string, NetworkHost> _hosts = new(StringComparer.Ordinal);
    private int _cables;
    private int _firewalls;
    private int? _pathMtu;

    private HostNetwork(string prefix, IpVersions versions, NetworkNamespace router)
    {
        _prefix = prefix;
        _versions = versions;
        Router = router;
    }

    /// <summary>The router, which is also the name server's machine.</summary>
    public NetworkNamespace Router { get; }

    /// <summary>The router's addresses.</summary>
    public IPAddress[] RouterAddresses => AddressesOf(254, _versions);

    /// <summary>The addresses of a host, by their end.</summary>
    public static IPAddress[] AddressesOf(int number, IpVersions versions) =>
    [
        .. versions.HasFlag(IpVersions.V4) ? [IPAddress.Parse($"10.42.0.{number}")] : Array.Empty<IPAddress>(),
        .. versions.HasFlag(IpVersions.V6) ? [IPAddress.Parse($"fd42::{number:x}")] : Array.Empty<IPAddress>(),
    ];

    public static async Task<HostNetwork> CreateAsync(string prefix, IpVersions versions)
    {
        var network = new HostNetwork(prefix, versions, await NetworkNamespace.CreateAsync($"{prefix}router"));
        try
        {
            await network.ConfigureRouterAsync();
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }

        return network;
    }

    /// <summary>Connects a new host. The next one may be added before this one is ready.</summary>
    /// <param name="name">Its host name.</param>
    /// <param name="number">The end of its addresses, 1 … 250.</param>
    public async Task<NetworkHost> AddAsync(string name, int number)
    {
        var cable = $"p{++_cables}";
        var mac = $"02:42:00:00:{_cables >> 8:x2}:{_cables & 0xff:x2}";
        var host = new NetworkHost(name, await NetworkNamespace.CreateAsync($"{_prefix}{name}"), cable, AddressesOf(number, _versions));
        lock (_hosts)
        {
            _hosts.Add(name, host);
        }

        await Router.ConfigureAsync($"""
            link add {cable} address {RouterMac} type veth peer name eth0 address {mac} netns {host.Namespace.Name}
            link set {cable} addrgenmode none
            link set {cable} up
            {Lines(host.Addresses, a => $"neighbour replace {a} lladdr {mac} dev {cable} nud permanent")}
            {Lines(host.Addresses, a => RouteTo(host, a))}
            """);
        await host.Namespace.ConfigureAsync($"""
            link set lo up
            link set eth0 addrgenmode none
            link set eth0 up
            {Lines(host.Addresses, static a => $"address add {a}/{Length(a)} dev eth0{(Length(a) == 128 ? " nodad" : "")}")}
            {Lines(host.Addresses, static a => DefaultRoute(a))}
            """);
        return host;
    }

    /// <summary>The host disappears with all of its processes, as in a power failure. Its addresses can be given to another one.</summary>
    public async Task RemoveAsync(NetworkHost host)
    {
        _hosts.Remove(host.Name);
        await Router.ConfigureAsync($"link delete {host.Cable}");
        await host.Namespace.DisposeAsync();
    }

    /// <summary>Packets between the two sides are lost. Replaces earlier faults.</summary>
    /// <param name="near">One side.</param>
    /// <param name="far">The other side.</param>
    /// <param name="isOneWay">Whether what the far side sends arrives.</param>
    public Task CutAsync(IEnumerable<Pod> near, IEnumerable<Pod> far, bool isOneWay = false)
    {
        var (one, other) = (Cables(near), Cables(far));
        string[] rules = [$"iifname {one} oifname {other} drop", $"iifname {other} oifname {one} drop"];
        return SetFaultsAsync(isOneWay ? rules[..1] : rules);
    }

    /// <summary>A share of what these hosts send is lost; what they are sent arrives. Replaces earlier faults.</summary>
    public Task LoseFromAsync(IEnumerable<Pod> senders, int percent) =>
        SetFaultsAsync($"iifname {Cables(senders)} numgen random mod 100 >= {100 - percent} drop");

    /// <summary>The name server gets no more questions. Replaces earlier faults.</summary>
    public Task CutNameServerAsync() => SetFaultsAsync("th dport 53 drop");

    /// <summary>The network forwards TCP only, apart from questions to the name server. Replaces earlier faults.</summary>
    public Task CutUdpAsync() => SetFaultsAsync("udp dport 61000 drop", "udp sport 61000 drop");

    /// <summary>Between the two sides, only TCP is forwarded. Replaces earlier faults.</summary>
    public Task CutUdpAsync(IEnumerable<Pod> near, IEnumerable<Pod> far)
    {
        var (one, other) = (Cables(near), Cables(far));
        return SetFaultsAsync($"meta l4proto udp iifname {one} oifname {other} drop", $"meta l4proto udp iifname {other} oifname {one} drop");
    }

    /// <summary>Puts a host behind address translation that lets only answers in. Others see the router's IPv4 address.</summary>
    public Task HideAsync(NetworkHost host, bool dropsUdp) => Shell.RunAsync("nsenter", Router.Enter("nft", "-f", "-"), $$"""
        table ip office {
            chain forward {
                type filter hook forward priority 0
                oifname "{{host.Cable}}" ct state != established drop
                {{(dropsUdp ? $"iifname \"{host.Cable}\" meta l4proto udp drop" : "")}}
            }
            chain out {
                type nat hook postrouting priority 100
                ip saddr {{host.Address}} snat to {{RouterAddresses[0]}} fully-random
            }
        }
        """);

    /// <summary>Lets an address without a host lead to a host, as a Kubernetes Service's does.</summary>
    public Task TranslateAsync(string service, NetworkHost host) => Shell.RunAsync("nsenter", Router.Enter("nft", "-f", "-"), $$"""
        table ip services {
            chain in {
                type nat hook prerouting priority -100
                ip daddr {{service}} dnat to {{host.Address}}
            }
        }
        """);

    /// <summary>
    /// Starts a stateful firewall that knows no flows. It silently drops the TCP connections that exist, forever. The next
    /// UDP packet of <paramref name="inside"/> starts a new flow from another port, as behind address translation.
    /// </summary>
    public Task RestartFirewallAsync(NetworkHost inside) => Shell.RunAsync("nsenter", Router.Enter("nft", "-f", "-"), $$"""
        table ip firewall {}
        delete table ip firewall
        table ip firewall {
            chain in {
                type filter hook prerouting priority -300
                ct zone set {{++_firewalls}}
            }
            chain forward {
                type filter hook forward priority 0
                ct state invalid drop
                ct state new tcp flags != syn drop
                ct state new meta l4proto udp oifname "{{inside.Cable}}" drop
            }
            chain out {
                type nat hook postrouting priority 100
                ip saddr {{inside.Address}} meta l4proto udp snat to {{inside.Address}} fully-random
            }
        }
        """);

    /// <summary>All packets arrive again.</summary>
    public Task HealAsync() => SetFaultsAsync();

    /// <summary>Sets the largest packet that passes the router, for all hosts. The sender of a larger one is told so by ICMP.</summary>
    public Task LimitPathAsync(int mtu)
    {
        _pathMtu = mtu;
        return Router.ConfigureAsync(string.Join('\n', _hosts.Values.SelectMany(h => h.Addresses.Select(a => RouteTo(h, a)))));
    }

    /// <summary>The bytes that all hosts have sent so far, Ethernet headers included.</summary>
    public async Task<long> CountBytesAsync()
    {
        using var links = JsonDocument.Parse(await Shell.RunAsync("ip", ["-n", Router.Name, "-s", "-j", "link", "show", "type", "veth"]));
        return links.RootElement.EnumerateArray().Sum(static link => link.GetProperty("stats64").GetProperty("rx").GetProperty("bytes").GetInt64());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts.Values)
        {
            await host.Namespace.DisposeAsync();
        }

        await Router.DisposeAsync();
    }

    private static string Cables(IEnumerable<Pod> pods) => $"{{ {string.Join(", ", pods.Select(static p => $"\"{p.Host.Cable}\""))} }}";

    private static string Lines(IEnumerable<IPAddress> addresses, Func<IPAddress, string> line) => string.Join('\n', addresses.Select(line));

    private static int Length(IPAddress address) => address.GetAddressBytes().Length * 8;

    // The router answers for addresses that no host has, so the same ones serve every cable.
    private static string DefaultRoute(IPAddress address)
    {
        var gateway = Length(address) == 32 ? "169.254.1.1" : "fe80::1";
        return $"""
            neighbour replace {gateway} lladdr {RouterMac} dev eth0 nud permanent
            route add default via {gateway} dev eth0 onlink
            """;
    }

    private string RouteTo(NetworkHost host, IPAddress address) =>
        $"route replace {address}/{Length(address)} dev {host.Cable}{(_pathMtu is { } mtu ? $" mtu lock {mtu}" : "")}";

    private async Task ConfigureRouterAsync()
    {
        await Shell.RunAsync("nsenter", Router.Enter(
            "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward && echo 1 >/proc/sys/net/ipv6/conf/all/forwarding"));
        await Router.ConfigureAsync($"""
            link set lo up
            {Lines(RouterAddresses, static a => $"address add {a}/{Length(a)} dev lo")}
            route add blackhole 10.42.0.0/16
            route add blackhole fd42::/64
            """);
    }

    private Task SetFaultsAsync(params string[] rules) => Shell.RunAsync("nsenter", Router.Enter("nft", "-f", "-"), $$"""
        table inet faults {}
        delete table inet faults
        table inet faults {
            chain forward {
                type filter hook forward priority 0
                {{string.Join('\n', rules)}}
            }
            chain input {
                type filter hook input priority 0
                {{string.Join('\n', rules.Where(static r => !r.Contains("oifname", StringComparison.Ordinal)))}}
            }
        }
        """);
}
