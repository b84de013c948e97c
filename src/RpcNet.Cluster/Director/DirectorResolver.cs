using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Cluster.Director;

/// <summary>
/// Finds the workers that a director reports, for processes outside the cluster. Follows all of its directors, because one that is cut off
/// from the cluster still answers. While none answers, the channel keeps the workers that it knows.
/// </summary>
internal sealed class DirectorResolver : IRpcResolver, ISubsetResolver
{
    /// <summary>The most workers that a director returns. In a larger cluster, each client gets a different subset.</summary>
    public const int MaxWorkers = 100;

    private readonly IReadOnlyList<string> _directors;
    private readonly string _tags;
    private readonly ITransport _transport;
    private readonly Func<RpcTarget, RpcChannelOptions> _configure;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly LogLimiter _strangerLog;
    private readonly TimeProvider _time;
    private readonly string _subsetKey = Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture);
    private readonly KnownWorkers _known = new();
    private readonly BackgroundTasks _reports = new();

    /// <summary>The cluster that each director belonged to when it was last followed.</summary>
    private readonly string?[] _clusters;
    private volatile Followed? _followed;
    private volatile bool _isRefused;
    private int _endedStreams;

    /// <param name="directors">At least one "host:port".</param>
    /// <param name="tags">The tag expression that the workers must match.</param>
    /// <param name="transport">The engine.</param>
    /// <param name="configure">Returns the options of the channel to a director.</param>
    /// <param name="loggers">Where to log.</param>
    /// <param name="time">The clock.</param>
    public DirectorResolver(
        IReadOnlyList<string> directors,
        string tags,
        ITransport transport,
        Func<RpcTarget, RpcChannelOptions> configure,
        ILoggerFactory? loggers,
        TimeProvider? time)
    {
        _directors = directors;
        _clusters = new string?[directors.Count];
        _tags = tags;
        _transport = transport;
        _configure = configure;
        _loggers = loggers ?? NullLoggerFactory.Instance;
        _logger = SafeLogger.Create<DirectorResolver>(_loggers);
        _time = time ?? TimeProvider.System;
        _strangerLog = new LogLimiter(_time, TimeSpan.FromMinutes(1));
    }

    public bool WatchesHealth => true;

    public bool LooksUpNames => _directors.Any(static director => !IPEndPoint.TryParse(director, out _));

    public IReadOnlyList<string> Directors => _directors;

    public Func<bool>? NeedsAll { get; set; }

    /// <summary>Null if the client has no token.</summary>
    public DirectorCredentials? Credentials { get; init; }

    /// <summary>Whether the director that has this registry will report one of its members to this client.</summary>
    public bool Expects(WorkerRegistry director, RpcEndpoint member) =>
        !_isRefused && director.ListForClient(TagExpression.Parse(_tags), amongAllMembers: true).Contains(member);

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var changes = Channel.CreateBounded<bool>(1);
        var options = _directors.Select(d => _configure(d)).ToList();
        var watches = options.Select((o, index) =>
            new DirectorWatch(new RpcChannel(_transport, o, _loggers, _time), () => changes.Writer.TryWrite(true), _time, _logger)
            {
                Credentials = Credentials,
                SendsToken = Credentials is not null && o.Tls.SelectIdentity?.Invoke() is null,
                Check = view => CheckCluster(index, view.Cluster, isConnected),
            }).ToList();
        var request = new DirectorRequest { Tags = _tags, MaxWorkers = MaxWorkers, SubsetKey = _subsetKey, AmongAllMembers = true };
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var forAll = request with { MaxWorkers = int.MaxValue };
        var running = Task.WhenAll(watches.Select(w => w.RunAsync(() => NeedsAll?.Invoke() == true ? forAll : request, stopping.Token)));
        _followed = new Followed(watches, stopping.Token);
        try
        {
            await foreach (var _ in changes.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                _isRefused = watches.Exists(static w => w.Failure is RpcFaultException { Status: not RpcStatusCode.Unavailable });
                if (Merge(watches) is not { } reported)
                {
                    continue;
                }

                var named = reported.Select(w => ToEndpoint(w.Worker, w.Cluster, options[0].Host)).OfType<ResolvedEndpoint>().ToList();
                var unconfirmed = _known.Unconfirmed;
                var workers = _known.Update(_endedStreams + watches.Sum(static w => w.EndedStreams), named, isConnected);
                if (_known.Unconfirmed > unconfirmed)
                {
                    RoutingLog.WorkersUnconfirmed(_logger, _known.Unconfirmed, named.Count);
                }

                yield return workers;
            }
        }
        finally
        {
            _followed = null;
            await stopping.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(running, _reports.WhenDoneAsync()).ConfigureAwait(false);
            foreach (var watch in watches)
            {
                _endedStreams += watch.EndedStreams;
                await watch.Channel.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// A director's address can pass to a director of another cluster. That's a mistake while the former cluster still runs.
    /// Otherwise the cluster may have been renamed or replaced.
    /// </summary>
    private void CheckCluster(int director, string? cluster, Func<string, bool> isConnected)
    {
        var former = _clusters[director];
        if (former is not null && cluster != former && StillRuns(former))
        {
            var message = RpcText.ToPrintable(
                $"The director at {_directors[director]} now belongs to the cluster '{cluster}', not to '{former}'.");
            if (_strangerLog.ShouldLog(_directors[director]))
            {
                RoutingLog.DirectorIgnored(_logger, message);
            }

            throw new RpcFaultException(RpcStatusCode.Unavailable, message);
        }

        _clusters[director] = cluster;

        bool StillRuns(string name) => _known.All.Any(w => w.Expected?.Cluster == name && isConnected(w.Id))
            || _followed?.Watches.Exists(w => w.View?.Cluster == name) == true;
    }

    /// <summary>Returns each worker as the director with the best news sees it; null while it's too early to say.</summary>
    /// <exception cref="RpcFaultException">No director can be followed; the message says why for each.</exception>
    private static List<(DirectorWorker Worker, string? Cluster)>? Merge(List<DirectorWatch> watches)
    {
        var failures = watches.ConvertAll(static w => w.Failure);
        if (!failures.Contains(null))
        {
            throw new RpcFaultException(RpcStatusCode.Unavailable, string.Join(' ', failures.Select(static f => f!.Message).Distinct()));
        }

        var lists = watches.Select(static w => w.View).OfType<DirectorView>().ToList();
        var workers = lists.SelectMany(static l => l.Workers, static (list, worker) => (Worker: worker, list.Cluster))
            .GroupBy(static w => (w.Worker.Id, w.Worker.Generation))
            .Select(static views => views.MaxBy(static w => (!w.Worker.IsDoubtful, w.Worker.Load?.Sequence)))
            .ToList();
        var isComplete = lists.Count > 0 && lists.Count + failures.Count(static f => f is not null) >= watches.Count;
        return isComplete || DirectorWatch.HasHealthy(workers.Select(static w => w.Worker)) ? workers : null;
    }

    /// <summary>Reports a failed worker to the director, which ejects it for all clients once enough of them have reported it.</summary>
    public void ReportEjection(string id, string reason)
    {
        if (_followed is { } followed)
        {
            foreach (var watch in followed.Watches.Where(static w => w.View is not null))
            {
                _reports.Add(ReportAsync(watch, id[..id.LastIndexOf('/')], reason, followed.Stopping));
            }
        }
    }

    private async Task ReportAsync(DirectorWatch director, string workerId, string reason, CancellationToken stopping)
    {
        try
        {
            var client = await director.CreateClientAsync(TimeSpan.FromSeconds(2), stopping).ConfigureAwait(false);
            await client.ReportFailureAsync(workerId, reason, stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The channel is being disposed.
        }
        catch (Exception e)
        {
            RoutingLog.ReportFailed(_logger, workerId, e.Message);
        }
    }

    private ResolvedEndpoint? ToEndpoint(DirectorWorker worker, string? cluster, LocalHost? host)
    {
        if (!NodeId.TryParse(worker.Id, provider: null, out var id) || !IPEndPoint.TryParse(worker.Address, out var address))
        {
            RoutingLog.DirectorViewMalformed(_logger, worker.Id, worker.Address);
            return null;
        }

        return new ResolvedEndpoint(ResolvedMember.IdOf(new NodeIdentity(id, worker.Generation)), address)
        {
            Name = worker.Tags.GetValueOrDefault(ClusterMember.LabelTag, worker.Id),
            ServerId = worker.Id,
            Expected = new ExpectedMember(worker.Id, cluster, worker.NamesItself),
            OwnHost = host?.MemberId == worker.Id && (cluster ?? host.ClusterName) == host.ClusterName ? host : null,
            Tags = TagText.Freeze(worker.Tags),
            State = worker.IsDoubtful ? ResolvedState.Suspect : ResolvedState.Ready,
            Load = worker.Load?.ToServerLoad(),
        };
    }

    /// <summary>The directors that are followed.</summary>
    /// <param name="Watches">One for each director.</param>
    /// <param name="Stopping">Cancelled when the client is disposed.</param>
    private sealed record Followed(List<DirectorWatch> Watches, CancellationToken Stopping);
}
