using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.ClusterBenchmarks.Start;

[RpcService("benchmark.Greeter")]
public interface IGreeter
{
    Task<Greeting> GreetAsync(string name, CancellationToken cancellationToken = default);
}

public sealed record Greeting(string Text, DateTime At);

/// <summary>The programs that are measured, with default settings. Each prints <see cref="Done"/>, and ends with its input.</summary>
internal static class Applications
{
    public const string Done = "done";

    public static async Task RunEmptyHostAsync()
    {
        await Host.CreateApplicationBuilder().Build().StartAsync();
        ReportAndWait();
    }

    public static Task CallAddressAsync()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IGreeter, Greeter>();
        return CallAsync(builder, builder.Configuration["RpcNet:Listen:Address"]!);
    }

    public static Task CallClusterAsync() => CallAsync(CreateMember(), "cluster:role=worker");

    public static async Task JoinAsync(int members)
    {
        var host = CreateMember().Build();
        await host.StartAsync();
        var membership = host.Services.GetRequiredService<IClusterMembership>();
        while (membership.Members.Count(static m => m.State == MemberState.Alive) < members)
        {
            await Task.Delay(50);
        }

        ReportAndWait();
    }

    private static HostApplicationBuilder CreateMember()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Configuration["RpcNet:Cluster:Tags:role"] = "worker";
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IGreeter, Greeter>().AddCluster();
        return builder;
    }

    private static async Task CallAsync(HostApplicationBuilder builder, string target)
    {
        builder.Services.AddRpcClient<IGreeter>(target);
        var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IGreeter>().GreetAsync("world");
        ReportAndWait();
    }

    private static void ReportAndWait()
    {
        Console.WriteLine($"{Done} {(long)Environment.CpuUsage.TotalTime.TotalMilliseconds}");
        Console.In.ReadToEnd();
        Environment.Exit(0);
    }

    private sealed class Greeter : IGreeter
    {
        public Task<Greeting> GreetAsync(string name, CancellationToken cancellationToken) => Task.FromResult(new Greeting($"Hello, {name}", DateTime.UtcNow));
    }
}
