using RpcNet.Compatibility.Tests.Version01.Support;

namespace RpcNet.Compatibility.Tests.Version01;

/// <summary>The code in the README and the guides of 0.1 compiles, with the namespaces that it needed then.</summary>
public sealed class GuideTests
{
    private const string Given =
        """
        public abstract class Given
        {
            protected Microsoft.Extensions.Hosting.HostApplicationBuilder builder = null!;
            protected Microsoft.Extensions.DependencyInjection.IServiceCollection services = null!;
            protected Microsoft.AspNetCore.Builder.WebApplication app = null!;
            protected RpcNet.Cluster.IClusterMembership cluster = null!, membership = null!;
            protected RpcNet.Cluster.WorkerRegistry registry = null!;
            protected RpcNet.Transports.ITransport transport = null!;
            protected RpcNet.Transports.TlsClientOptions tls = null!;
            protected System.Net.EndPoint endPoint = null!;
            protected CancellationToken stoppingToken;
            protected void Rebuild(object members) { }
            protected void Add(object member) { }
            protected void Remove(object member) { }
        }

        public sealed class ComputeService : ICompute
        {
            public ValueTask<ComputeResult> ProcessTaskAsync(string taskId, byte[] data, CancellationToken ct) => default;
        }

        [RpcNet.RpcService("orders")] public interface IOrders { Task ClearAsync(); }
        public sealed class Orders : IOrders { public Task ClearAsync() => Task.CompletedTask; }
        """;

    private static readonly Dictionary<string, string> Namespaces = new()
    {
        ["README.md"] = "PolyType RpcNet",
        ["docs/filters.md"] = "RpcNet RpcNet.Filters",
        ["docs/operations.md"] = "Microsoft.AspNetCore.Builder Microsoft.Extensions.Hosting OpenTelemetry.Metrics OpenTelemetry.Trace",
        ["docs/serialization.md"] = "RpcNet.Client RpcNet.Serialization RpcNet.Server",
        ["docs/transports.md"] = "Microsoft.Extensions.Logging RpcNet.Transports RpcNet.Transports.Ngtcp2",
        ["docs/cluster/discovery.md"] = "RpcNet.Cluster",
        ["docs/cluster/failover.md"] = "RpcNet.Client RpcNet.Cluster",
        ["docs/cluster/load-balancing.md"] = "RpcNet.Cluster",
    };

    [Fact]
    public async Task Blocks_Compile()
    {
        // ProgramTests runs two pages, and those about diagnostics show mistakes.
        var pages = (await Sources.ListAsync("README.md", "docs"))
            .Where(static p => p.EndsWith(".md", StringComparison.Ordinal) && p is not ("docs/tutorial.md" or "docs/testing.md") && !p.Contains("/diagnostics/", StringComparison.Ordinal));
        var files = new List<(string, string)> { ("Given.cs", Given) };
        foreach (var page in pages)
        {
            foreach (var block in await Sources.ReadCodeAsync(page))
            {
                files.Add(($"{page}.{files.Count}.cs", Complete(page, block, files.Count)));
            }
        }

        Assert.Equal(14, files.Count - 1);
        Compiler.Emit("Guides", files);
    }

    private static string Complete(string page, string block, int number)
    {
        var usings = string.Concat($"Microsoft.Extensions.DependencyInjection {Namespaces[page]}".Split(' ').Select(static name => $"using {name};\n"));
        var code = block.Replace("…", "EndPoint = endPoint, Tls = tls", StringComparison.Ordinal);
        return usings + (code switch
        {
            ['[', ..] => code,
            _ when code.StartsWith("public interface", StringComparison.Ordinal) => $"namespace Shown; {code}",
            _ when code.StartsWith("public", StringComparison.Ordinal) => code,
            _ => $"class Block{number} : Given {{ async Task<int> RunAsync() {{\n{code}\nreturn 0; }} }}",
        });
    }
}
