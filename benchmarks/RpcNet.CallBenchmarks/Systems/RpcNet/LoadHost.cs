using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Transports;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>What the hosts of RpcNet's servers and clients have in common.</summary>
internal static class LoadHost
{
    /// <summary>The environment variable with the folder in which the members of one cluster keep their development certificates.</summary>
    public const string CertificatesVariable = "RPCNET_BENCHMARK_CERTIFICATES";

    public static HostApplicationBuilder Create(ITransport transport, string? environment = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment });
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Services.AddSingleton(transport);
        builder.Configuration["RpcNet:Listen:Address"] = $"{LoadAddresses.Listen}:0";
        return builder;
    }

    public static HostApplicationBuilder CreateMember(ITransport transport, string role, IReadOnlyList<ServerAddress> seeds)
    {
        var builder = Create(transport, Environments.Development);
        builder.Configuration["RpcNet:Cluster:Tags:role"] = role;
        builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = Environment.GetEnvironmentVariable(CertificatesVariable);
        foreach (var (index, seed) in seeds.Index())
        {
            builder.Configuration[$"RpcNet:Cluster:Seeds:{index}"] = $"127.0.0.1:{seed.Port}";
        }

        return builder;
    }

    public static async Task StopAsync(IHost host)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await host.StopAsync(limit.Token);
        host.Dispose();
    }
}
