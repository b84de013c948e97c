using System.Collections.Concurrent;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Configuration;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp;

[RpcService("doors.v1.Limited")]
[RpcConcurrencyLimit(1, MaxWaiting = 0)]
public interface ILimited
{
    Task PlainAsync(CancellationToken cancellationToken = default);

    [RpcConcurrencyLimit(2, MaxWaiting = 0)]
    Task DeclaredAsync(CancellationToken cancellationToken = default);

    [RpcConcurrencyLimit(2, MaxWaiting = 0)]
    Task ReplacedAsync(CancellationToken cancellationToken = default);
}

public sealed class StatedLimitTests
{
    [Theory(Timeout = 90_000)]
    [MemberData(nameof(DoorMatrixTests.All), MemberType = typeof(DoorMatrixTests))]
    public async Task Calls_BeyondTheSlots_WaitAndShareTheQueueByUser(Door door)
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, LimitedContract>().AddGrpcService<LimitedProbe>(),
            ConfigureWorker = static builder => builder.Configuration["RpcNet:Authorization:Methods:*"] = "Authenticated",
        }.StartAsync();
        foreach (var call in DoorMatrixTests.CallsOf(door))
        {
            var release = new TaskCompletionSource();
            var running = new ConcurrentQueue<int>();
            deployment.Script.OnCall = (_, token) =>
            {
                running.Enqueue(deployment.Script.Running);
                return release.Task.WaitAsync(token);
            };
            var greedy = Enumerable.Range(0, 3).Select(_ => CallAsync("alice")).ToList();
            await Task.WhenAny(greedy);
            var modest = CallAsync("bob");
            await Eventually.True(() => greedy.Count(static c => c.IsCompleted) == 2);
            Assert.Equal(RpcStatusCode.PermissionDenied, await CallAsync("eve"));
            release.SetResult();

            Assert.Equal(RpcStatusCode.Ok, await modest);
            Assert.Equal(2, (await Task.WhenAll(greedy)).Count(static s => s == RpcStatusCode.ResourceExhausted));
            Assert.Equal([1, 1], running);

            async Task<RpcStatusCode> CallAsync(string user) =>
                (await deployment.CallAsync(door, call with { Headers = new() { ["authorization"] = $"Bearer {user}" } })).Status;
        }
    }

    [Theory(Timeout = 90_000)]
    [MemberData(nameof(DoorMatrixTests.All), MemberType = typeof(DoorMatrixTests))]
    public async Task Setting_ThatReplacesTheAttributeAtRunTime_TakesOverRunningAndWaitingCalls(Door door)
    {
        List<IConfigurationRoot> configurations = [];
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<IContract, LimitedContract>().AddGrpcService<LimitedProbe>(),
            ConfigureWorker = builder => configurations.Add(builder.Configuration),
        }.StartAsync();
        var release = new TaskCompletionSource();
        deployment.Script.OnCall = (_, token) => release.Task.WaitAsync(token);
        var call = DoorMatrixTests.CallsOf(door).First() with { Headers = new() { ["authorization"] = "Bearer alice" } };

        // One call runs and one waits when the third is refused.
        var calls = Enumerable.Range(0, 3).Select(_ => deployment.CallAsync(door, call)).ToList();
        calls.Remove(await Task.WhenAny(calls));
        foreach (var configuration in configurations)
        {
            configuration["RpcNet:Server:ConcurrencyLimits:*:MaxCalls"] = "2";
            configuration.Reload();
        }

        await Eventually.True(() => deployment.Script.Running == 2);
        release.SetResult();
        Assert.All(await Task.WhenAll(calls), static outcome => Assert.Equal(RpcStatusCode.Ok, outcome.Status));
    }

    [Theory]
    [InlineData(null, 1, 2, 3)]
    [InlineData("doors.v1.Limited/Replaced", 1, 2, 4)]
    [InlineData("doors.*", 4, 0, 0)]
    public async Task Limit_IsTheMostSpecific_UnlessASettingMatches(string? pattern, int plain, int declared, int replaced)
    {
        await using var host = await StartAsync(pattern, 4);
        using var stop = new CancellationTokenSource();
        var client = host.CreateClient<ILimited>();
        var script = host.Services.GetRequiredService<Script>();
        script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);

        int[] counts = [await FillAsync(client.PlainAsync), await FillAsync(client.DeclaredAsync), await FillAsync(client.ReplacedAsync)];
        await stop.CancelAsync();
        Assert.Equal([plain, declared, replaced], counts);

        async Task<int> FillAsync(Func<CancellationToken, Task> call)
        {
            var before = script.Started;
            var calls = Enumerable.Range(0, 5).Select(_ => call(stop.Token)).ToList();
            await Eventually.True(() => script.Started - before + calls.Count(static c => c.IsFaulted) == 5);
            return script.Started - before;
        }
    }

    [Theory]
    [InlineData("doors.v1.Limitd/*", 1, "no such method")]
    [InlineData("rpcnet.*", 1, "no such method")]
    [InlineData("*", null, "MaxCalls is missing")]
    [InlineData("*", 0, "ConcurrencyLimits:*:MaxCalls")]
    public async Task Setting_ThatIsWrong_FailsTheStart(string pattern, int? slots, string message) =>
        Assert.Contains(message, (await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(pattern, slots))).Message);

    private static Task<RpcTestHost> StartAsync(string? pattern, int? slots) => RpcTestHost.StartAsync(builder =>
    {
        builder.Services.AddSingleton<Script>().AddRpcNet().AddService<ILimited, Limited>();
        if (pattern is not null)
        {
            builder.Services.Configure<RpcNetOptions>(
                o => o.Server.ConcurrencyLimits[pattern] = new() { MaxCalls = slots, MaxWaiting = 0 });
        }
    });

    [Authorize(Roles = "alice,bob")]
    [RpcConcurrencyLimit(1, MaxWaiting = 1)]
    private sealed class LimitedContract(Script script) : Contract(script);

    [Authorize(Roles = "alice,bob")]
    [RpcConcurrencyLimit(1, MaxWaiting = 1)]
    private sealed class LimitedProbe(Script script) : GrpcProbe(script);

    private sealed class Limited(Script script) : ILimited
    {
        public Task PlainAsync(CancellationToken cancellationToken) => script.RunAsync(() => Task.FromResult(0), cancellationToken);

        public Task DeclaredAsync(CancellationToken cancellationToken) => PlainAsync(cancellationToken);

        [RpcConcurrencyLimit(3, MaxWaiting = 0)]
        public Task ReplacedAsync(CancellationToken cancellationToken) => PlainAsync(cancellationToken);
    }
}
