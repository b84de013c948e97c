using System.ComponentModel;
using System.IO.Pipelines;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;
using RpcNet.Testing;

namespace RpcNet.Generators.Tests;

[RpcService("recipes.Prices")]
public interface IPrices
{
    [Description("Returns a price.")]
    ValueTask<string> GetPriceAsync(string product, CancellationToken cancellationToken = default);
}

/// <summary>What docs/call-services/clients.md says.</summary>
[Tier(Tier.CI)]
public sealed class RecipeTests
{
    [Theory(Timeout = 60_000)]
    [InlineData("nowhere", "tea from web")]
    [InlineData("before", "tea from here")]
    [InlineData("after", "tea from here")]
    public async Task McpTool_OfAContract_CallsTheLocalServiceOrElseTheWorker(string registered, string expected)
    {
        var requests = new Pipe();
        var responses = new Pipe();
        await using var worker = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddService<IPrices, Prices>().AddCluster(static o => o.Tags["role"] = "prices"));
        await using var web = await RpcTestHost.StartAsync(builder => Configure(builder.Services), new() { Join = worker });
        await using var model = await McpClient.CreateAsync(
            new StreamClientTransport(requests.Writer.AsStream(), responses.Reader.AsStream()));

        var tool = Assert.Single(await model.ListToolsAsync());
        var result = await tool.CallAsync(new Dictionary<string, object?> { ["product"] = "tea" });

        Assert.Equal(("get_price", "Returns a price."), (tool.Name, tool.Description));
        Assert.Equal(expected, Assert.IsType<TextContentBlock>(Assert.Single(result.Content)).Text);

        void Configure(IServiceCollection services)
        {
            _ = registered == "before" ? services.AddScoped<IPrices, Prices>() : null;
            services.AddRpcNet().AddCluster(static o => o.NodeId = "web").Services.AddRpcClient<IPrices>("cluster:role=prices");
            _ = registered == "after" ? services.AddScoped<IPrices, Prices>() : null;
            string[] methods = [nameof(IPrices.GetPriceAsync)];
            services.AddMcpServer().WithStreamServerTransport(requests.Reader.AsStream(), responses.Writer.AsStream())
                .WithTools(methods.Select(name =>
                    McpServerTool.Create(typeof(IPrices).GetMethod(name)!, request => request.Services!.GetRequiredService<IPrices>())));
        }
    }

    private sealed class Prices(IRpcContextAccessor call) : IPrices
    {
        public ValueTask<string> GetPriceAsync(string product, CancellationToken cancellationToken) =>
            new($"{product} from {call.Context?.CallingMember ?? "here"}");
    }
}
