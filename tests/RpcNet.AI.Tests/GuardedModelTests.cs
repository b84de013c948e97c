using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.AI.Tests;

public sealed class GuardedModelTests
{
    [Fact]
    public async Task Model_WithARuleThatWouldNotApply_StopsTheStart()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(static () =>
            RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet().AddChatClient("small", static _ => new Guarded())));

        Assert.Contains("RpcNet:Authorization:Methods:ai.v1.*", e.Message);
    }

    [Authorize]
    private sealed class Guarded() : DelegatingChatClient(new ScriptedModel(static (_, _) => []));
}
