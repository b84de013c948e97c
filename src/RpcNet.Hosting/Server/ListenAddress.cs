using System.Net;
using System.Net.Sockets;
using RpcNet.Input;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Hosting.Server;

/// <summary>Opens the listeners for an address in the settings. A name stands for all of its addresses that belong to this machine.</summary>
/// <param name="listen">Opens one listener.</param>
internal sealed class ListenAddress(Func<IPEndPoint, Task<RpcListener>> listen)
{
    /// <summary>The port that the system chooses at one address can be in use at the next.</summary>
    private const int MaxAttempts = 8;

    /// <returns>At least one listener. All have the same port.</returns>
    /// <exception cref="SocketException">The name has no address.</exception>
    /// <exception cref="TransportException">No listener can be opened, or the port is in use at one of the addresses.</exception>
    public async Task<List<RpcListener>> OpenAsync(EndPoint endPoint, CancellationToken cancellationToken)
    {
        if (endPoint is not DnsEndPoint name)
        {
            return [await listen((IPEndPoint)endPoint).ConfigureAwait(false)];
        }

        var addresses = await LookUpAsync(name.Host, cancellationToken).ConfigureAwait(false);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // The IPv6 wildcard takes IPv4 connections too.
                return await OpenAllAsync(addresses, name.Port, most: name.Host == AddressText.AnyHost ? 1 : addresses.Length).ConfigureAwait(false);
            }
            catch (TransportException e) when (e.Error == TransportError.AddressInUse && name.Port == 0 && attempt < MaxAttempts)
            {
                // The next attempt gets another port.
            }
        }
    }

    private static async Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken)
    {
        // Systems differ in what they return for localhost, and clients may use either address.
        var addresses = host == AddressText.AnyHost ? [IPAddress.IPv6Any, IPAddress.Any]
            : host.TrimEnd('.').Equals("localhost", StringComparison.OrdinalIgnoreCase) ? [IPAddress.Loopback, IPAddress.IPv6Loopback]
            : await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
        return addresses.Distinct().Where(static a => a.AddressFamily == AddressFamily.InterNetwork || Socket.OSSupportsIPv6).ToArray() is [_, ..] usable
            ? usable
            : throw new SocketException((int)SocketError.NoData);
    }

    private async Task<List<RpcListener>> OpenAllAsync(IPAddress[] addresses, int port, int most)
    {
        var listeners = new List<RpcListener>();
        try
        {
            for (var i = 0; i < addresses.Length && listeners.Count < most; i++)
            {
                try
                {
                    listeners.Add(await listen(new IPEndPoint(addresses[i], port)).ConfigureAwait(false));
                    port = listeners[0].LocalEndPoint.Port;
                }
                catch (TransportException e) when (e.Error == TransportError.AddressUnavailable && (listeners.Count > 0 || i < addresses.Length - 1))
                {
                    // The address is another machine's, or IPv6 is turned off.
                }
            }

            return listeners;
        }
        catch
        {
            await Task.WhenAll(listeners.Select(static l => l.DisposeAsync().AsTask())).ConfigureAwait(false);
            throw;
        }
    }
}
