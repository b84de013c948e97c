using Microsoft.Extensions.Configuration;

namespace RpcNet.Cli.Connections;

/// <summary>Where the tool finds development certificates.</summary>
internal static class DevelopmentSettings
{
    private const string Setting = "RpcNet:Certificates:DevelopmentDirectory";

    /// <summary>Takes the folder from the environment, as applications do. A relative one starts at the current folder.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> Read() => Read(new ConfigurationBuilder().AddEnvironmentVariables().Build());

    internal static IEnumerable<KeyValuePair<string, string?>> Read(IConfiguration environment) =>
        environment[Setting] is { Length: > 0 } folder ? [new(Setting, Path.GetFullPath(folder))] : [];
}
