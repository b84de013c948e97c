using Microsoft.Extensions.Configuration;

namespace RpcNet.Cli.Connections;

/// <summary>How the tool recognizes members whose certificates name no node.</summary>
internal static class MembershipSettings
{
    private const string TargetHost = "RpcNet:Certificates:Cluster:TargetHost";
    private const string TrustedCaPath = "RpcNet:Certificates:Cluster:TrustedCaPath";

    /// <summary>Takes the settings from the environment, as applications do. Without a TargetHost, members need the server's name.</summary>
    /// <param name="serverName">The value of --server-name.</param>
    public static IEnumerable<KeyValuePair<string, string?>> Read(string? serverName) =>
        Read(new ConfigurationBuilder().AddEnvironmentVariables().Build(), serverName);

    internal static IEnumerable<KeyValuePair<string, string?>> Read(IConfiguration environment, string? serverName)
    {
        if (environment[TrustedCaPath] is { Length: > 0 } file)
        {
            yield return new(TrustedCaPath, Path.GetFullPath(file));
        }

        if (environment[TargetHost] is { Length: > 0 } name)
        {
            yield return new(TargetHost, name);
        }
        else if (Uri.CheckHostName(serverName) == UriHostNameType.Dns)
        {
            yield return new(TargetHost, serverName);
        }
    }
}
