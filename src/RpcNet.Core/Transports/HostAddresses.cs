using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports;

/// <summary>Looks up and tries the addresses of the endpoint that a client connects to.</summary>
internal static class HostAddresses
{
    public static async ValueTask<(string Host, IPAddress[] Addresses, int Port)> ResolveAsync(
        EndPoint endPoint, CancellationToken cancellationToken)
    {
        switch (endPoint)
        {
            case IPEndPoint ip:
                return (ip.Address.ToString(), [ip.Address], ip.Port);
            case DnsEndPoint dns:
                try
                {
                    return (dns.Host, await Dns.GetHostAddressesAsync(dns.Host, dns.AddressFamily, cancellationToken).ConfigureAwait(false), dns.Port);
                }
                catch (SocketException e)
                {
                    throw new TransportException(
                        TransportError.HostNotFound, $"The host '{dns.Host}' can't be resolved: {e.Message}", innerException: e);
                }

            default:
                throw new ArgumentException(
                    $"Endpoints of type {endPoint.GetType()} aren't supported.", nameof(endPoint));
        }
    }

    /// <summary>Tries the addresses in order, until one answers.</summary>
    public static async ValueTask<ITransportConnection> ConnectAsync(
        string host, IPAddress[] addresses, int port, Func<IPEndPoint, ValueTask<ITransportConnection>> connect)
    {
        TransportException? failure = null;
        foreach (var address in addresses)
        {
            try
            {
                return await connect(new IPEndPoint(address, port)).ConfigureAwait(false);
            }
            catch (TransportException e) when (e.Error is TransportError.ConnectionRefused or TransportError.HandshakeTimeout)
            {
                failure = e;
            }
        }

        throw failure ?? new TransportException(TransportError.HostNotFound, $"The host '{host}' has no address.");
    }
}
