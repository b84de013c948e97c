using System.Diagnostics;
using System.Globalization;
using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A network namespace with a cable to the coordinator's namespace, which is the router of all hosts.</summary>
/// <remarks>
/// An idle process keeps the namespace, so the host still answers after its program is killed. That process ends with the coordinator.
/// Neighbors are static, so that ARP adds no time to an outage.
/// </remarks>
internal sealed class NetworkHost : IDisposable
{
    private const string Gateway = "10.75.255.254";
    private const string RouterMac = "02:75:00:00:00:01";
    private const string HostMac = "02:75:00:00:00:02";
    private const string Device = "eth0";
    private const string SecondDevice = "eth1";
    private const int HostsPerSubnet = 250;

    private static int _count;

    private readonly Process _keeper;

    private NetworkHost(Process keeper) => _keeper = keeper;

    public string Address { get; } = ReserveAddress();

    /// <summary>The words before a command that runs on this host.</summary>
    public string[] Enter => ["nsenter", "--net", "--target", _keeper.Id.ToString(CultureInfo.InvariantCulture)];

    /// <exception cref="UsageException">The coordinator has no namespace of its own.</exception>
    public static void StartRouter()
    {
        if (!NetworkNamespace.IsInside)
        {
            throw new UsageException("the outages need network namespaces: Linux with unshare, nsenter and ip, and no --mtu 0");
        }

        File.WriteAllText("/proc/sys/net/ipv4/ip_forward", "1");

        // The router's own ICMP messages have an address, and pass the rules that cut a link.
        NetworkNamespace.IpBatch([], $"address add {Gateway}/32 dev lo", "rule add iif lo priority 1 table main");
    }

    /// <summary>Returns a private address that nothing else in the router's network has.</summary>
    public static string ReserveAddress()
    {
        var number = Interlocked.Increment(ref _count);
        return $"10.75.{number / HostsPerSubnet}.{(number % HostsPerSubnet) + 1}";
    }

    public static NetworkHost Create()
    {
        var keeper = Process.Start(new ProcessStartInfo("unshare", ["--net", "sh", "-c", "echo && exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

        // Before this line, the process may still be in the router's namespace.
        _ = keeper.StandardOutput.ReadLine() ?? throw new IOException("A host's network namespace can't be created.");
        var host = new NetworkHost(keeper);
        host.Connect(Device, host.Address);
        return host;
    }

    public void Cut(LinkFault fault)
    {
        if (fault == LinkFault.Device)
        {
            NetworkNamespace.IpBatch(Enter, $"link set {Device} down", $"address delete {Address}/32 dev {Device}");
        }
        else
        {
            ChangeRules("add", fault);
        }
    }

    public void Restore(LinkFault fault)
    {
        if (fault == LinkFault.Device)
        {
            StartDevice(Device, Address);
        }
        else
        {
            ChangeRules("delete", fault);
        }
    }

    /// <summary>
    /// Moves the default route to a second device with another address, as a VPN does. The host keeps its first
    /// address, but the router drops the packets from and to that address.
    /// </summary>
    public void ChangeRoute()
    {
        Connect(SecondDevice, ReserveAddress());
        Cut(LinkFault.Drop);
    }

    public void Dispose()
    {
        _keeper.StandardInput.Close();
        _keeper.WaitForExit();
        _keeper.Dispose();
    }

    private void ChangeRules(string verb, LinkFault fault)
    {
        string[] directions = fault switch
        {
            LinkFault.Outgoing => ["from"],
            LinkFault.Incoming => ["to"],
            _ => ["from", "to"],
        };

        var action = fault == LinkFault.Unreachable ? "unreachable" : "blackhole";
        NetworkNamespace.IpBatch(
            [],
            [.. directions.Select(direction => $"rule {verb} {direction} {Address} priority 2 {action}")]);
    }

    private void Connect(string device, string address)
    {
        var cable = $"to{address}";
        NetworkNamespace.IpBatch(
            [],
            $"link add {cable} address {RouterMac} type veth peer name {device} address {HostMac} netns {_keeper.Id}",
            $"link set {cable} up",
            $"neighbour replace {address} lladdr {HostMac} dev {cable} nud permanent",
            $"route add {address}/32 dev {cable}");
        StartDevice(device, address);
    }

    private void StartDevice(string device, string address)
    {
        NetworkNamespace.IpBatch(
            Enter,
            "link set lo up",
            $"link set {device} up",
            $"address add {address}/32 dev {device}",
            $"neighbour replace {Gateway} lladdr {RouterMac} dev {device} nud permanent",
            $"route replace default via {Gateway} dev {device} onlink");
    }
}
