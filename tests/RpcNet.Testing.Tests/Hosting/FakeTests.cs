using System.Diagnostics;
using System.Text.Json.Nodes;
using Aot.Library;
using Layers.App;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;

namespace RpcNet.Testing.Tests.Hosting;

/// <summary>A fake in the test's project can stand in for a class of the application that has [Authorize], in any layer.</summary>
public sealed class FakeTests
{
    [Fact]
    public async Task Fake_ForAClassWithRules_Answers()
    {
        await using var host = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddService<IDoor, FakeDoor>());

        Assert.Equal("fake", await host.CreateClient<IDoor>().OpenAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Decorator_OfTheApplication_IsNoFake()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(
            static () => RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().AddService<IDoor, OuterDoor>()));

        Assert.Contains("[Authorize] of GuardedDoor doesn't apply", e.Message);
    }

    /// <summary>PublishAot sets this switch even where the JIT compiler runs the program.</summary>
    [Fact]
    [Tier(Tier.CI)]
    public async Task Fakes_WithoutDynamicCode_AreToldFromDecorators()
    {
        var program = typeof(FakeTests).Assembly.Location;
        var settings = JsonNode.Parse(await File.ReadAllTextAsync(Path.ChangeExtension(program, "runtimeconfig.json")))!;
        settings["runtimeOptions"]!["configProperties"]!["System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported"] = false;
        var changed = Path.ChangeExtension(program, "static.json");
        await File.WriteAllTextAsync(changed, settings.ToJsonString());
        var start = new ProcessStartInfo("dotnet",
        [
            "exec", "--runtimeconfig", changed, program, "-noColor",
            "-method", $"*{nameof(Fake_ForAClassWithRules_Answers)}", "-method", $"*{nameof(Decorator_OfTheApplication_IsNoFake)}",
        ]);
        start.Environment["RPCNET_TESTS"] = "all";
        start.Environment["RPCNET_PART"] = null;

        Assert.Contains("Total: 2, Errors: 0, Failed: 0, Skipped: 0", await Shell.RunAsync(start, TimeSpan.FromMinutes(2)));
    }

    private sealed class FakeDoor : Door
    {
        public override Task<string> OpenAsync(CancellationToken cancellationToken) => Task.FromResult("fake");
    }
}
