using Microsoft.Extensions.Configuration;
using RpcNet.Transports.Tcp;

namespace RpcNet.Cli.Connections;

/// <summary>Whether the tool uses TLS 1.2.</summary>
internal static class TlsSettings
{
    /// <summary>
    /// Takes the setting from the environment, as applications do. Without it, the tool uses TLS 1.2 where the system has nothing newer: it only
    /// calls, and a server accepts that version only if it's allowed there.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> Read() =>
        Read(new ConfigurationBuilder().AddEnvironmentVariables().Build(), SystemTls.Current.HasTls13);

    internal static IEnumerable<KeyValuePair<string, string?>> Read(IConfiguration environment, bool hasTls13) =>
        [new(TlsPolicy.Setting, environment[TlsPolicy.Setting] is { Length: > 0 } value ? value : hasTls13 ? "false" : "true")];
}
