using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AI.Tests.Support;
using RpcNet.AI.Worker;

namespace RpcNet.AI.Tests.Chat;

/// <summary>Errors say what to do.</summary>
public sealed class BadInputTests
{
    [Fact]
    public async Task Prompt_TooLongForTheModel_GivesTheModelsErrorWithDetailedErrors()
    {
        await using var host = await ModelHost.StartWithDetailsAsync(new CountingModel("worker", TimeProvider.System));
        var fault = await FailAsync(host.Client, "100001");
        Assert.Equal(
            (RpcStatusCode.InvalidArgument, "The model 'small' failed: The prompt has 100001 tokens, but the context has 100000."), (fault.Status, fault.Message));
    }

    [Fact]
    public async Task Prompt_TooLongForAMessage_NamesTheSetting()
    {
        await using var host = await ModelHost.StartAsync(new CountingModel("worker", TimeProvider.System));
        var fault = await FailAsync(host.Client, new string('x', 5_000_000));
        Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
        Assert.Contains("RpcNet:Server:MaxMessageBytes", fault.Message);
    }

    [Fact]
    public async Task Model_ThatNoMemberServes_NamesThoseThereAre()
    {
        await using var models = await ModelCluster.StartAsync(
            2,
            static services => services.AddRpcChatClient("cluster:model=large"),
            static (builder, create) => builder.AddChatClient("small", create).AddChatClient("medium", create));
        var call = models.Cluster.RunAsync(() => FailAsync(models.Client, "1"));
        await models.Cluster.AdvanceUntilAsync(call, TimeSpan.FromMinutes(1));
        Assert.Equal(RpcStatusCode.Unavailable, (await call).Status);
        Assert.Contains("model=small,medium", (await call).Message);
    }

    [Fact]
    public async Task Model_ThatAWorkerDoesntHave_NamesItsOwn()
    {
        await using var host = await ModelHost.StartAsync(
            static builder => builder
                .AddChatClient("small", static _ => new ScriptedModel(static (_, _) => [new(ChatRole.Assistant, "small")]))
                .AddChatClient("medium", static _ => new ScriptedModel(static (_, _) => [new(ChatRole.Assistant, "medium")])),
            static (services, target) => services.AddRpcChatClient(target));

        var unknown = await FailAsync(host.Client, "1", new ChatOptions { ModelId = "large" });
        Assert.Equal((RpcStatusCode.NotFound, "The worker has no model 'large'. It has small, medium."), (unknown.Status, unknown.Message));
        Assert.Equal(RpcStatusCode.InvalidArgument, (await FailAsync(host.Client, "1")).Status);
        Assert.Equal("medium", (await host.Client.GetResponseAsync("1", new ChatOptions { ModelId = "medium" })).Text);
    }

    [Fact]
    public async Task Tool_ThatIsntAFunction_FailsAtTheCaller()
    {
        await using var host = await ModelHost.StartAsync(new CountingModel("worker", TimeProvider.System));
        await Assert.ThrowsAsync<NotSupportedException>(() => host.Client.GetResponseAsync("1", new ChatOptions { Tools = [new HostedWebSearchTool()] }));
    }

    [Fact]
    public async Task Option_WithoutAJsonForm_FailsAtTheCaller()
    {
        await using var host = await ModelHost.StartAsync(new CountingModel("worker", TimeProvider.System));
        var error = await Assert.ThrowsAsync<ArgumentException>(() => host.Client.GetResponseAsync(
            "1", new ChatOptions { AdditionalProperties = new() { ["callback"] = (Action)(static () => { }) } }));
        Assert.Contains("has no JSON form", error.Message);
    }

    [Fact]
    public void Name_ThatCantBeATag_IsRefused()
    {
        var builder = new ServiceCollection().AddRpcNet();
        Assert.Throws<ArgumentException>(() => builder.AddChatClient("a,b", static _ => null!));
        builder.AddChatClient("qwen2.5:0.5b", static _ => null!);
        Assert.Throws<ArgumentException>(() => builder.AddChatClient("qwen2.5:0.5b", static _ => null!));
        Assert.Throws<ArgumentOutOfRangeException>(() => builder.AddChatClient("b", static _ => null!, static o => o.MaxConcurrency = 0));
    }

    private static Task<RpcFaultException> FailAsync(IChatClient client, string prompt, ChatOptions? options = null) =>
        Assert.ThrowsAsync<RpcFaultException>(() => client.GetResponseAsync(prompt, options));
}
