using System.Net;

namespace RpcNet.Transports;

/// <summary>
/// Lets QUIC clients ask for a name such as <c>my_worker</c>, which is common with Docker Compose. A server with GnuTLS refuses an underscore
/// in SNI, and has no option to accept it. Its clients then ask again with the name escaped.
/// </summary>
internal static class UnderscoreNames
{
    // No real name ends like this (RFC 6761 section 6.4).
    private const string Suffix = "x.rpcnet.invalid";

    /// <summary>Connects with the name as it is, which other servers need. If the server refuses the hello, connects with the escaped name.</summary>
    public static async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, Func<TransportConnectOptions, ValueTask<ITransportConnection>> connect)
    {
        var name = options.Tls.TargetHost ?? (options.EndPoint as DnsEndPoint)?.Host;
        if (name is null || !name.Contains('_', StringComparison.Ordinal))
        {
            return await connect(options).ConfigureAwait(false);
        }

        var hasCertificate = false;
        try
        {
            return await connect(Ask(name)).ConfigureAwait(false);
        }
        catch (TransportException e) when (e.Error is TransportError.ProtocolViolation or TransportError.AuthenticationFailed
            && !Volatile.Read(ref hasCertificate))
        {
            return await connect(Ask(Escape(name))).ConfigureAwait(false);
        }

        TransportConnectOptions Ask(string sent) => options.With(options.EndPoint, options.Tls.With(sent, Validate));

        string? Validate(PeerCertificateContext context)
        {
            Volatile.Write(ref hasCertificate, true);
            return options.Tls.ValidateServer(context with { TargetHost = name });
        }
    }

    public static string Escape(string name) =>
        name.TrimEnd('.').Replace("-", "-h", StringComparison.Ordinal).Replace("_", "-u", StringComparison.Ordinal) + Suffix;

    /// <summary>Undoes <see cref="Escape"/>, and returns any other name unchanged.</summary>
    public static string? Unescape(string? name) => name is not null && name.EndsWith(Suffix, StringComparison.Ordinal)
        ? name[..^Suffix.Length].Replace("-u", "_", StringComparison.Ordinal).Replace("-h", "-", StringComparison.Ordinal)
        : name;
}
