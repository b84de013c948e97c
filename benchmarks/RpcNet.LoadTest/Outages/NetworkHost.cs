using System.Diagnostics;
using System.Globalization;
using RpcNet.LoadTest.Coordination;

namespace RpcNet.LoadTest.Outages;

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
    private const int HostsPerSubnet = 250;

    private static int _count;

    private readonly Process _keeper;
    private readonly string _cable;

    private NetworkHost(Process keeper, int number)
    {
        _keeper = keeper;
        _cable = $"host{number}";
        Address = $"10.75.{number / HostsPerSubnet}.{(number % HostsPerSubnet) + 1}";
    }

    public string Address { get; }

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

    public static NetworkHost Create()
    {
        var keeper = Process.Start(new ProcessStartInfo("unshare", ["--net", "sh", "-c", "echo && exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

        // Before this line, the process may still be in the router's namespace.
        _ = keeper.StandardOutput.ReadLine() ?? throw new IOException("A host's network namespace can't be created.");
        var host = new NetworkHost(keeper, Interlocked.Increment(ref _count));
        host.Connect();
        return host;
    }

    public void Cut(LinkFault fault)
    {
        if (fault == LinkFault.Device)
        {
            NetworkNamespace.IpBatch(Enter, "link set eth0 down", $"address delete {Address}/32 dev eth0");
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
            StartDevice();
        }
        else
        {
            ChangeRules("delete", fault);
        }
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

    private void Connect()
    {
        NetworkNamespace.IpBatch(
            [],
            $"link add {_cable} address {RouterMac} type veth peer name eth0 address {HostMac} netns {_keeper.Id}",
            $"link set {_cable} up",
            $"neighbour replace {Address} lladdr {HostMac} dev {_cable} nud permanent",
            $"route add {Address}/32 dev {_cable}");
        StartDevice();
    }

    private void StartDevice()
    {
        NetworkNamespace.IpBatch(
            Enter,
            "link set lo up",
            "link set eth0 up",
            $"address add {Address}/32 dev eth0",
            $"neighbour replace {Gateway} lladdr {RouterMac} dev eth0 nud permanent",
            $"route add default via {Gateway} dev eth0 onlink");
    }
}
