using Doors.Protos;
using Grpc.Core;
using RpcNet.Grpc;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>RpcNet's own diagnostic texts stay in the log of the process that got them, whichever door the caller uses.</summary>
public sealed class DiagnosticTextTests
{
    private const int Limit = 90_000;
    private const string Nowhere = "cluster:role=vault";
    private const string Nested = "nested";

    public static TheoryData<Door> All => [.. Enum.GetValues<Door>()];

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task NestedCall_WithoutAServer_KeepsItsStatusButNotItsText(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        var client = CreateChannel(deployment, Nowhere).CreateClient<IContract>();
        deployment.Script.OnCall = (_, token) => client.AskAsync("a", token);
        await AssertHiddenAsync(deployment, door, RpcStatusCode.Unavailable, "vault");
    }

    [Theory(Timeout = Limit)]
    [InlineData("127.0.0.1:4711")]
    [InlineData("director:127.0.0.1:4711")]
    public async Task NestedCall_ToAnAddress_KeepsItsStatusButNotItsText(string target)
    {
        await using var deployment = await new Deployment().StartAsync();
        var client = CreateChannel(deployment, target).CreateClient<IContract>();
        deployment.Script.OnCall = (_, token) => client.AskAsync("a", token);
        await AssertHiddenAsync(deployment, Door.Gateway, RpcStatusCode.Unavailable, "127.0.0.1:471");
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Contract)]
    [InlineData(Door.Gateway)]
    [InlineData(Door.HttpForwarded)]
    public async Task NestedCall_OfAnAgent_KeepsItsStatusButNotItsText(Door door)
    {
        const string Agents = "agents:role=worker";
        await using var deployment = await new Deployment
        {
            HasAgents = true,
            ConfigureFront = static builder => builder.Services.PostConfigureAll<RpcClientOptions>(static o => o.Target = Agents),
            MapFront = static app =>
            {
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(Agents);
            },
        }.StartAsync();
        await Eventually.True(
            async () => (await deployment.CallAsync(door, new Call(RpcMethodKind.Unary))).Status == RpcStatusCode.Ok, static () => "the agent answers");
        var client = CreateChannel(deployment, "127.0.0.1:4711").CreateClient<IContract>();
        deployment.Script.OnCall = (_, token) => client.AskAsync("a", token);
        await AssertHiddenAsync(deployment, door, RpcStatusCode.Unavailable, "127.0.0.1:4711");
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Grpc)]
    [InlineData(Door.Gateway)]
    [InlineData(Door.GrpcWeb)]
    public async Task NestedGrpcCall_WithoutAServer_KeepsItsStatusButNotItsText(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        var client = new Probe.ProbeClient(CreateChannel(deployment, Nowhere).AsGrpcChannel());
        deployment.Script.OnCall = async (_, _) => await client.AskAsync(new Note());
        await AssertHiddenAsync(deployment, door, RpcStatusCode.Unavailable, "vault");
    }

    /// <summary>grpc-dotnet's own server sends the detail of an exception that escapes, and logs the rest.</summary>
    [Fact(Timeout = Limit)]
    public async Task GrpcClient_WithoutAServer_HasTheTextInItsExceptionButNotInItsDetail()
    {
        await using var deployment = await new Deployment().StartAsync();
        var client = new Probe.ProbeClient(CreateChannel(deployment, Nowhere).AsGrpcChannel());
        var failure = await Assert.ThrowsAsync<RpcException>(async () => await client.AskAsync(new Note()));
        Assert.DoesNotContain("vault", failure.Status.Detail);
        Assert.Contains("vault", failure.Message);
    }

    [Theory(Timeout = Limit)]
    [MemberData(nameof(All))]
    public async Task NestedCall_ThatItsServerAnswers_PassesOnOnlyWhatTheApplicationWrote(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        var client = CreateChannel(deployment, Deployment.Target).CreateClient<IContract>().WithMetadata(new RpcMetadata { { Nested, "1" } });
        Func<Exception> fail = static () => new RpcFaultException(RpcStatusCode.NotFound, "There's no order 7.");
        deployment.Script.OnCall = (call, token) => call.RequestMetadata[Nested] is null ? client.AskAsync("a", token) : throw fail();
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            var outcome = await deployment.CallAsync(door, call);
            Assert.Equal((RpcStatusCode.NotFound, "There's no order 7."), (outcome.Status, outcome.Text));
        }

        Assert.False(deployment.Worker.Log.Has(1115));
        fail = static () => new InvalidOperationException("A bug.");
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            // A native caller's own client adds the server that it has called.
            var outcome = await deployment.CallAsync(door, call);
            Assert.Equal(RpcStatusCode.Internal, outcome.Status);
            Assert.Equal(door == Door.Contract ? 1 : 0, (outcome.Text ?? "").Split("RpcNet server:").Length - 1);
        }

        Assert.Contains(deployment.Worker.Log.Entries, static e => e.Id.Id == 1115 && e.Text.Contains("RpcNet server:"));
    }

    [Fact(Timeout = Limit)]
    public async Task NestedCall_WithDetailedErrors_PassesOnItsText()
    {
        await using var deployment = await new Deployment
        {
            ConfigureWorker = static builder => builder.Configuration["RpcNet:Server:EnableDetailedErrors"] = "true",
        }.StartAsync();
        var client = CreateChannel(deployment, Nowhere).CreateClient<IContract>();
        deployment.Script.OnCall = (_, token) => client.AskAsync("a", token);
        Assert.Contains("vault", (await deployment.CallAsync(Door.Contract, new Call(RpcMethodKind.Unary))).Text);
    }

    [Theory(Timeout = Limit)]
    [InlineData(Door.Gateway)]
    [InlineData(Door.HttpForwarded)]
    public async Task OwnClient_OfADoor_AtItsLimit_DoesNotNameItsTarget(Door door)
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder =>
            {
                builder.Configuration["RpcNet:Cluster:Balancing:MaxCallsPerServer"] = "1";
                builder.Configuration["RpcNet:Cluster:Balancing:WaitWhenFull"] = "false";
            },
        }.StartAsync();
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        deployment.Script.OnCall = (_, token) => release.Task.WaitAsync(token);
        var running = deployment.CallAsync(door, new Call(RpcMethodKind.Unary));
        await Eventually.True(() => deployment.Script.Running == 1);

        var outcome = await deployment.CallAsync(door, new Call(RpcMethodKind.Unary));
        release.SetResult();
        await running;

        Assert.Equal(RpcStatusCode.ResourceExhausted, outcome.Status);
        Assert.DoesNotContain("role=worker", outcome.Text ?? "");
        Assert.Contains(deployment.Front.Log.Entries, static e => e.Text.Contains("MaxCallsPerServer allows"));
    }

    private static RpcNet.Client.RpcChannel CreateChannel(Deployment deployment, string target) =>
        deployment.Own(deployment.Worker.Services.GetRequiredService<IRpcChannelFactory>().Create(target));

    private static async Task AssertHiddenAsync(Deployment deployment, Door door, RpcStatusCode status, string text)
    {
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            var outcome = await deployment.CallAsync(door, call);
            Assert.Equal(status, outcome.Status);
            Assert.DoesNotContain(text, $"{outcome.Text} {string.Join(' ', outcome.Headers)}");
        }

        Assert.Contains(deployment.Worker.Log.Entries, e => e.Id.Id == 1115 && e.Text.Contains(text));
    }
}
