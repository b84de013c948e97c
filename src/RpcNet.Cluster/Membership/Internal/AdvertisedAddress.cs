using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using RpcNet.Input;
using RpcNet.Transports;
using RpcNet.Validation;

namespace RpcNet.Cluster.Membership;

/// <summary>Finds the address at which other members reach a node. Gossip carries IP addresses, so a name is looked up once, at the start.</summary>
/// <param name="configured">The valid value of <see cref="ClusterOptions.AdvertiseAddress"/>.</param>
/// <param name="listening">Where the process's listener is bound.</param>
internal sealed class AdvertisedAddress(string? configured, IPEndPoint listening)
{
    private const string Key = $"{ClusterOptions.SectionName}:{nameof(ClusterOptions.AdvertiseAddress)}";

    private readonly EndPoint? _endPoint = configured is null ? null : AddressText.ReadHostOrAddress(configured).Value;

    /// <summary>Whether an address belongs to this machine.</summary>
    public Func<IPAddress, bool> IsLocal { get; init; } = IsOfThisMachine;

    /// <summary>Returns the address; null if a name has to be looked up.</summary>
    /// <exception cref="ArgumentException">The settings don't tell the address.</exception>
    public IPEndPoint? Find() => _endPoint switch
    {
        DnsEndPoint => null,
        IPEndPoint address when CouldEndWithPort() && !IsLocal(address.Address) => throw Refuse(
            "it's unclear whether the last number is a port. Put the IPv6 address in brackets"),
        IPEndPoint address => WithPort(address.Address, address.Port),
        _ when IsWildcard(listening.Address) => throw new ArgumentException(
            $"The listener is bound to all addresses ({listening}), so the other members don't know where to reach this node: "
            + $"set {Key} to \"ip:port\" (port 0 stands for the listener's).",
            nameof(listening)),
        _ => listening,
    };

    /// <exception cref="ArgumentException">The name doesn't stand for one address at which the listener can be reached.</exception>
    public async Task<IPEndPoint> LookUpAsync(Func<string, CancellationToken, Task<IPAddress[]>> lookUp, CancellationToken cancellationToken)
    {
        var name = (DnsEndPoint)_endPoint!;
        IPAddress[] found;
        try
        {
            found = await lookUp(name.Host, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or SocketException or ArgumentException)
        {
            throw Refuse($"the name has no address ({(e.InnerException ?? e).Message.TrimEnd('.')}); correct it or use an address");
        }

        if (found.Contains(listening.Address))
        {
            return WithPort(listening.Address, name.Port);
        }

        // Debian gives the machine's name a loopback address too.
        var best = found.Distinct()
            .Where(a => (a.AddressFamily == listening.AddressFamily || listening.Address.Equals(IPAddress.IPv6Any)) && !a.IsIPv6LinkLocal)
            .GroupBy(a => (IPAddress.IsLoopback(a), IsForeign: !IsLocal(a), a.AddressFamily))
            .MinBy(static g => g.Key);
        return best is null ? throw Refuse($"the name has no address of the same IP version as the listener ({listening})")
            : best.Key.IsForeign && best.Count() > 1 ? throw Refuse($"the name stands for several machines ({string.Join(", ", best.Take(3))}); use this one's name or address")
            : WithPort(best.First(), name.Port);
    }

    public static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    public static bool IsOfThisMachine(IPAddress address) => IPAddress.IsLoopback(address)
        || NetworkInterface.GetAllNetworkInterfaces().SelectMany(static i => i.GetIPProperties().UnicastAddresses).Any(a => a.Address.Equals(address));

    private IPEndPoint WithPort(IPAddress address, int port) => new(address, port == 0 ? listening.Port : port);

    /// <summary>"$(POD_IP):0" becomes "fd00::5:0" on IPv6, which is another valid address.</summary>
    private bool CouldEndWithPort() =>
        TypedText.Clean(configured!) is [not '[', ..] and var text && text.LastIndexOf(':') is > 0 and var colon
        && text.AsSpan(0, colon).Contains(':') && AddressText.Read($"[{text[..colon]}]{text[colon..]}", allowPortZero: true).IsValid;

    private ArgumentException Refuse(string cause) => new(OptionRules.Explain(Key, configured, cause));
}
