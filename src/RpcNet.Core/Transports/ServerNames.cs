using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RpcNet.Transports;

/// <summary>The forms of a server's name in DNS, certificates and SNI (RFC 6066 section 3), which TLS libraries don't agree on.</summary>
internal static class ServerNames
{
    /// <summary>Returns an internationalized name as DNS and certificates have it (RFC 5890), and any other text unchanged.</summary>
    public static string ToAscii(string name)
    {
        if (Ascii.IsValid(name))
        {
            return name;
        }

        try
        {
            // Without ICU, IdnMapping keeps upper case.
            return new IdnMapping().GetAscii(name.ToLowerInvariant().Normalize());
        }
        catch (ArgumentException)
        {
            return name;
        }
    }

    /// <summary>Undoes <see cref="ToAscii(string)"/>.</summary>
    public static string ToUnicode(string name)
    {
        try
        {
            return name.Contains("xn--", StringComparison.OrdinalIgnoreCase) ? new IdnMapping().GetUnicode(name) : name;
        }
        catch (ArgumentException)
        {
            return name;
        }
    }

    /// <summary>Returns the name for <see cref="TlsServerOptions.SelectIdentity"/>: in ASCII and without a trailing dot; null for none.</summary>
    /// <param name="received">What the TLS library has read from the client's hello.</param>
    public static string? FromClient(string? received) => received?.TrimEnd('.') is { Length: > 0 } name ? ToAscii(name) : null;

    /// <summary>Whether a certificate is valid for a name or an address. MatchesHostname throws for what it doesn't take for one, such as "_worker".</summary>
    public static bool IsIn(X509Certificate2 certificate, string name, bool allowWildcards, bool allowCommonName)
    {
        name = ToAscii(name);
        return IPAddress.TryParse(name, out _) || Uri.CheckHostName(name) == UriHostNameType.Dns
            ? certificate.MatchesHostname(name, allowWildcards, allowCommonName)
            : certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(static e => e.EnumerateDnsNames())
                .Contains(name.TrimEnd('.'), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Returns the options with their names in ASCII.</summary>
    public static TransportConnectOptions ToAscii(TransportConnectOptions options)
    {
        if (options.EndPoint is DnsEndPoint dns && !Ascii.IsValid(dns.Host))
        {
            options = options.With(new DnsEndPoint(ToAscii(dns.Host), dns.Port, dns.AddressFamily), options.Tls);
        }

        return options.Tls.TargetHost is { } name && !Ascii.IsValid(name)
            ? options.With(options.EndPoint, options.Tls.With(ToAscii(name), options.Tls.ValidateServer))
            : options;
    }
}
