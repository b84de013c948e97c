using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace RpcNet.Transports;

/// <summary>The ports that a listener tries. A fixed port is the only one. With port 0, a port that can't be used leads to another one.</summary>
/// <remarks>
/// Hyper-V reserves blocks of 100 ports, often several in a row, for TCP and UDP separately. Windows assigns ports in sequence, so asking it again
/// would give the next port of the same block. After a denial, the search therefore names ports itself, far apart.
/// </remarks>
internal sealed class PortSearch(IPEndPoint wanted)
{
    /// <summary>The first port of the range that RFC 6335 section 6 leaves for temporary use.</summary>
    public const int FirstDynamicPort = 49152;

    private const int DynamicPorts = IPEndPoint.MaxPort + 1 - FirstDynamicPort;
    private const int MaxAttempts = 64;

    // The range divided by the golden ratio, which spreads any number of attempts evenly.
    private const int Stride = 10_125;

    private readonly bool _isFixed = wanted.Port != 0;
    private int _attempts = 1;

    /// <summary>The address to try now.</summary>
    private IPEndPoint Current { get; set; } = GetFirst(wanted, Socket.OSSupportsIPv6);

    /// <summary>Moves on after <see cref="Current"/> has failed.</summary>
    /// <returns>False if the failure is final.</returns>
    private bool TryNext(TransportException failure)
    {
        var isDenied = BindErrors.IsDenial(failure);
        if (_isFixed || !(isDenied || failure.Error == TransportError.AddressInUse) || _attempts++ >= MaxAttempts)
        {
            return false;
        }

        if (isDenied || Current.Port != 0)
        {
            var offset = Current.Port == 0 ? RandomNumberGenerator.GetInt32(DynamicPorts) : Current.Port - FirstDynamicPort + Stride;
            Current = new IPEndPoint(Current.Address, FirstDynamicPort + (offset % DynamicPorts));
        }

        return true;
    }

    /// <summary><c>[::]</c> stands for all addresses of both families, so it also works on a system without IPv6.</summary>
    public static IPEndPoint GetFirst(IPEndPoint wanted, bool hasIPv6) =>
        !hasIPv6 && wanted.Address.Equals(IPAddress.IPv6Any) ? new IPEndPoint(IPAddress.Any, wanted.Port) : wanted;

    /// <summary>Calls <paramref name="listen"/> for one address after the other, until it succeeds or its failure is final.</summary>
    public static T Listen<T>(TransportListenerOptions options, Func<TransportListenerOptions, T> listen)
    {
        for (var search = new PortSearch(options.EndPoint); ;)
        {
            try
            {
                return listen(options.At(search.Current));
            }
            catch (TransportException e) when (search.TryNext(e))
            {
                // The search has moved on.
            }
        }
    }

    /// <inheritdoc cref="Listen"/>
    public static async ValueTask<ITransportListener> ListenAsync(
        TransportListenerOptions options, Func<TransportListenerOptions, ValueTask<ITransportListener>> listen)
    {
        for (var search = new PortSearch(options.EndPoint); ;)
        {
            try
            {
                return await listen(options.At(search.Current)).ConfigureAwait(false);
            }
            catch (TransportException e) when (search.TryNext(e))
            {
                // The search has moved on.
            }
        }
    }
}
