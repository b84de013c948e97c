using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Tests;

/// <summary>Commands that follow a cluster go on at another member.</summary>
[Tier(Tier.CI)]
public sealed class ChangeOfMemberTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 60_000)]
    public async Task Following_LeavesASilentMember_AndLaterReturnsToTheNamedAddress()
    {
        var (first, second) = (new ScriptedAdmin("a"), new ScriptedAdmin("b"));
        await using var a = await ServerHost.StartAsync(s => s.AddRpcNet().AddService<IAdminService>(first));
        await using var b = await ServerHost.StartAsync(s => s.AddRpcNet().AddService<IAdminService>(second));
        first.Members.Add(new() { Id = "b", Name = "b", Address = b.Address, State = MemberState.Suspect });
        var (output, errors) = (new SharedWriter(), new SharedWriter());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var following = Program.RunAsync(
            ["events", "--follow", "--cluster", a.Address], new() { Output = output, Error = errors, IsTerminal = false }, ended.Token);
        await output.WaitForAsync("a begins stream 1");

        // A member that only has no news isn't silent.
        await Eventually.True(() => first.Questions > 0, "the quiet member is asked");
        first.IsFrozen = true;
        await output.WaitForAsync("b begins stream 1");
        Assert.True(first.Questions > 1);
        Assert.Contains($"{a.Address} no longer answers (it's silent). Asking {b.Address}", errors.ToString());

        first.IsFrozen = false;
        second.Stopped.SetResult();
        await output.WaitForAsync("a begins stream 2");
        await ended.CancelAsync();
        Assert.Equal(130, await following);
    }

    [Fact(Timeout = 60_000)]
    public async Task Dashboard_WhoseMemberStoppedWhileNobodyWatched_AsksAnother()
    {
        await using var other = await ServerHost.StartAsync(static s => s.AddRpcNet().AddCluster(), null, ("Cluster:NodeId", "other"));
        var (output, errors) = (new SharedWriter(), new SharedWriter());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task<int> running;
        await using (var first = await ServerHost.StartAsync(static s => s.AddRpcNet().AddCluster(), null, ("Cluster:Seeds:0", other.Address)))
        {
            await first.Services.GetRequiredService<IClusterMembership>().WaitForAsync(static m => m.Length == 2, Token);
            running = Program.RunAsync(
                ["dashboard", "--cluster", first.Address], new() { Output = output, Error = errors, IsTerminal = false }, ended.Token);
            await output.WaitForAsync(Environment.NewLine);
        }

        var address = new Uri(output.ToString().Trim());
        using var browser = new HttpClient();
        await browser.GetStringAsync(address, Token);
        await using var stream = await browser.GetStreamAsync(new Uri(address, "/stream"), Token);
        Assert.Contains("\"observer\":\"other\"", (await SseParser.Create(stream).EnumerateAsync(Token).FirstAsync(Token)).Data);
        await ended.CancelAsync();
        await running;
    }

    /// <summary>Like a member of any version, it sends nothing while nothing changes.</summary>
    private sealed class ScriptedAdmin(string id) : IAdminService
    {
        private int _streams;
        private int _questions;

        public List<MemberInfo> Members { get; } = [];

        public TaskCompletionSource Stopped { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsFrozen { get; set; }

        /// <summary>The calls that asked for only one message.</summary>
        public int Questions => Volatile.Read(ref _questions);

        public async IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            var update = new ClusterUpdate { Observer = id, Members = Members };
            if (request.Follow)
            {
                var text = $"{id} begins stream {Interlocked.Increment(ref _streams)}";
                yield return update with { Events = [new() { Time = DateTimeOffset.UtcNow, Observer = id, Text = text }] };
                await Stopped.Task.WaitAsync(cancellationToken);
                yield break;
            }

            var isFrozen = IsFrozen;
            Interlocked.Increment(ref _questions);
            if (isFrozen)
            {
                await Stopped.Task.WaitAsync(cancellationToken);
            }

            yield return update;
        }

        public ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken) => default;

        public ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken) => default;
    }
}
