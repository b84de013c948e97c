using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A private address that nftables translates to a replica's, as kube-proxy does for a Service.</summary>
/// <remarks>The rule and the tracked flows are in the dialer's namespace, and end with it.</remarks>
internal sealed class VirtualService(NetworkHost dialer)
{
    public string Address { get; } = NetworkHost.ReserveAddress();

    /// <summary>Sends new flows to a replica. As in kube-proxy, UDP's flows are deleted, and TCP's are kept.</summary>
    /// <exception cref="IOException">nft or conntrack failed.</exception>
    public void SendTo(NetworkHost replica)
    {
        NetworkNamespace.Run(
            dialer.Enter,
            "nft -f -",
            "add table ip service",
            "add chain ip service translate { type nat hook output priority -100; }",
            "flush chain ip service translate",
            $"add rule ip service translate ip daddr {Address} dnat to {replica.Address}");

        // conntrack also reports a failure if it finds no flow to delete. Counting fails only if it can't work at all.
        NetworkNamespace.Run(dialer.Enter, "conntrack -D -p udp >/dev/null 2>&1 || conntrack -C >/dev/null");
    }
}
