using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports;

/// <summary>Explains why a listener can't have its address.</summary>
internal static class BindErrors
{
    private const int FirstUnprivilegedPort = 1024;

    /// <param name="protocol">"TCP" or "UDP".</param>
    /// <param name="endPoint">The address.</param>
    /// <param name="error">What the system answered.</param>
    public static TransportException Create(string protocol, IPEndPoint endPoint, SocketException error) => error.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => new(TransportError.AddressInUse, $"The {protocol} port {endPoint} is already in use.", innerException: error),
        SocketError.AccessDenied => new(
            TransportError.AddressUnavailable, ExplainDenial(protocol, endPoint, OperatingSystem.IsWindows()), innerException: error),
        _ => new(TransportError.AddressUnavailable, $"The address {endPoint} can't be bound: {error.Message}", innerException: error),
    };

    /// <summary>Whether the system doesn't allow the port (EACCES), as opposed to the address.</summary>
    public static bool IsDenial(TransportException e) => e.InnerException is SocketException { SocketErrorCode: SocketError.AccessDenied };

    public static string ExplainDenial(string protocol, IPEndPoint endPoint, bool isWindows)
    {
        var family = endPoint.AddressFamily == AddressFamily.InterNetworkV6 ? "ipv6" : "ipv4";
        var list = $"`netsh interface {family} show excludedportrange protocol={protocol.ToLowerInvariant()}` lists the reserved ports";
        return $"The system denies access to the {protocol} port {endPoint}. " + (isWindows, endPoint.Port) switch
        {
            (true, _) => $"Hyper-V, WSL or Docker may have reserved it, or another program has it exclusively. {list}. "
                + $"Choose another port, best one below {PortSearch.FirstDynamicPort}.",
            (false, > 0 and < FirstUnprivilegedPort) => $"Ports below {FirstUnprivilegedPort} need root or CAP_NET_BIND_SERVICE. Choose a higher port.",
            _ => $"A policy such as SELinux may forbid it. Under WSL, Hyper-V may have reserved it: in Windows, {list}. Choose another port.",
        };
    }
}
