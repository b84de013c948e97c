using System.Net;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Topics;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Singletons;
using RpcNet.Input;
using RpcNet.Validation;

namespace RpcNet.Hosting.Cluster;

/// <summary>A host's part in its cluster: the node, the registry and journal that follow it, and its singletons and topics.</summary>
internal sealed class HostedMember(
    ClusterOptions options,
    ClusterNode node,
    WorkerRegistry registry,
    Journal journal,
    RpcNetEndpoint endpoint,
    ClusterStatus status,
    IHostApplicationLifetime lifetime,
    ILoggerFactory loggers) : IAsyncDisposable
{
    /// <summary>How long the registry waits for a seed. Shorter than a call waits for its first list, so that a lone member can call itself.</summary>
    private static readonly TimeSpan JoinWait = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan DisposalWait = TimeSpan.FromSeconds(3);

    private readonly ILogger _logger = SafeLogger.Create(loggers, HostingLog.Category);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private Task _competing = Task.CompletedTask;

    public required HostedSingletons Singletons { get; init; }

    public required TopicServer Topics { get; init; }

    public required MemberLinks Links { get; init; }

    /// <summary>Null unless the member accepts agents.</summary>
    public required AgentHub? Hub { get; init; }

    public required RosterKeeper? Roster { get; init; }

    /// <summary>Starts the node, which joins in the background. The port is open.</summary>
    public async Task StartAsync(bool isStarting, CancellationToken cancellationToken)
    {
        var listening = endpoint.LocalEndPoint
            ?? throw new RpcNetStartupException($"{RpcNetOptions.SectionName}:Listen:Address = '': must be set in a member of a cluster.");
        if (options.AdvertiseAddress is null && (listening.Address.Equals(IPAddress.Any) || listening.Address.Equals(IPAddress.IPv6Any)))
        {
            throw new RpcNetStartupException(
                $"{RpcNetOptions.SectionName}:Cluster:AdvertiseAddress = '': must be \"ip:port\", or this machine's address or name, since "
                + $"{RpcNetOptions.SectionName}:Listen:Address binds all addresses and the others must know one.");
        }

        await node.SetStartingAsync(isStarting).ConfigureAwait(false);
        try
        {
            await node.StartAsync(listening, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (options.AdvertiseAddress is not null)
        {
            throw new RpcNetStartupException(e.Message, e);
        }

        if (IPAddress.IsLoopback(node.Local.Address.Address) && !IPAddress.IsLoopback(listening.Address)
            && AddressText.ReadHostOrAddress(options.AdvertiseAddress ?? "").Value is DnsEndPoint { Host: not "localhost" })
        {
            HostingLog.SettingAmbiguous(_logger, OptionRules.Explain(
                $"{ClusterOptions.SectionName}:AdvertiseAddress", options.AdvertiseAddress, $"the name stands for {node.Local.Address.Address}, which other machines can't reach"));
        }

        if (IPAddress.IsLoopback(listening.Address) && !listening.Address.Equals(node.Local.Address.Address))
        {
            HostingLog.AdvertisedElsewhere(_logger, listening, node.Local.Address, $"{RpcNetOptions.SectionName}:Listen:Address");
        }

        var joining = WatchAsync(JoinAsync());
        var holding = WatchAsync(Hub?.RunAsync(_stop.Token) ?? Task.CompletedTask);
        var remembering = WatchAsync(Roster?.RunAsync(_stop.Token) ?? Task.CompletedTask);
        _running = Task.WhenAll(WatchAsync(node.Completion), WatchAsync(journal.RunAsync(_stop.Token)), joining, holding, remembering);
        if (options.Seeds.Count == 0)
        {
            await joining.ConfigureAwait(false);
        }
    }

    public async Task AnnounceReadyAsync()
    {
        _competing = WatchAsync(Singletons.RunAsync());
        try
        {
            await node.SetStartingAsync(false).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // The node has failed or stopped meanwhile.
        }
    }

    /// <summary>
    /// Leaves the cluster, even after a failed start or when the host's time is up: a member that vanishes counts against the quorum.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        try
        {
            // A host that's disposed without a stop hasn't stopped its singletons yet.
            using var patience = new CancellationTokenSource(DisposalWait, registry.Time);
            await Singletons.StopAsync(patience.Token).ConfigureAwait(false);
            await _competing.ConfigureAwait(false);
            await Topics.FlushAsync().ConfigureAwait(false);
            await node.LeaveAsync().ConfigureAwait(false);
        }
        finally
        {
            await node.DisposeAsync().ConfigureAwait(false);
            await Links.DisposeAsync().ConfigureAwait(false);
            await _running.ConfigureAwait(false);
            status.Joined = false;
            _stop.Dispose();
        }
    }

    /// <summary>Starts the registry after the join. Calls wait for its first list, which then has all members.</summary>
    private async Task JoinAsync()
    {
        var joined = options.Seeds.Count == 0 ? Task.CompletedTask : node.JoinAsync([], _stop.Token).AsTask();
        await joined.WaitAsync(JoinWait, registry.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await registry.StartAsync(_stop.Token).ConfigureAwait(false);

        // A failure of the node is reported through its Completion.
        await joined.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        status.Joined = joined.IsCompletedSuccessfully;
        if (status.Joined && options.Seeds.Count > 0)
        {
            HostingLog.Joined(_logger, options.ClusterName ?? ClusterOptions.DefaultClusterName);
        }
    }

    private async Task WatchAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The host stops.
        }
        catch (Exception e)
        {
            status.Joined = false;
            HostingLog.MemberFailed(_logger, e.Message, e);
            Environment.ExitCode = 1;
            lifetime.StopApplication();
        }
    }
}

/// <summary>What health checks ask of the cluster's part.</summary>
internal sealed class ClusterStatus
{
    private volatile bool _joined;

    /// <summary>Whether a seed has answered, or there is none to ask.</summary>
    public bool Joined
    {
        get => _joined;
        set => _joined = value;
    }
}
