using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.Testing.Hosting;

/// <summary>The members that have joined a test host. Each one's start waits until the others know it, so that a test can call at once.</summary>
internal sealed class JoinedHosts(IClusterMembership seed, TimeProvider time)
{
    /// <summary>The test may have killed a member or cut it off.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly ConcurrentQueue<IClusterMembership> _members = new([seed]);

    /// <param name="member">Null for a host that only calls.</param>
    public IHostedService CreateIntroduction(IClusterMembership? member) => new Introduction(this, member);

    private async Task IntroduceAsync(IClusterMembership member, CancellationToken cancellationToken)
    {
        _members.Enqueue(member);
        using var limit = new CancellationTokenSource(Patience, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        Task known = Task.WhenAll(_members.Select(
            async other => await other.WaitForAsync(all => all.Any(m => m.Id == member.Local.Id), linked.Token).ConfigureAwait(false)));
        await known.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed class Introduction(JoinedHosts hosts, IClusterMembership? member) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => member is null ? Task.CompletedTask : hosts.IntroduceAsync(member, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
