using System.Collections.Frozen;
using System.Net;
using System.Runtime.CompilerServices;
using RpcNet.Balancing;
using RpcNet.Cluster.Director;
using RpcNet.Diagnostics;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>
/// Reports the workers of a registry to processes outside the cluster, through the built-in service rpcnet.Director. Clients use it through
/// <see cref="DirectorTarget"/>.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class DirectorServer : IDirectorService
{
    private const int MaxWorkers = 1000;

    // Every client's expression is evaluated for each worker again and again.
    private const int MaxExpressionLength = 4096;
    private const int MaxConditions = 32;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);

    private readonly WorkerRegistry _registry;
    private readonly DirectorServerOptions _options;
    private readonly FailureReports _reports;
    private readonly ClientLimit _clients;
    private readonly LogLimiter _log;
    private readonly ConditionalWeakTable<Worker, Description> _descriptions = [];
    private readonly RpcContextAccessor _context = new();
    private CancellationToken _drainStarted;

    /// <summary>Creates the service for the registry of the director's process.</summary>
    /// <param name="registry">The registry with the workers.</param>
    /// <param name="options">How many clients must report a failed worker; null uses the defaults.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public DirectorServer(WorkerRegistry registry, DirectorServerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(registry);
        _registry = registry;
        _options = options ?? new DirectorServerOptions();
        if (_options.Validate().FirstOrDefault() is { } complaint)
        {
            throw new ArgumentException(complaint, nameof(options));
        }

        registry.StartWatchingLoad();
        _reports = new FailureReports(_options, registry.Time);
        _clients = new ClientLimit(_options.MaxClients);
        _log = new LogLimiter(registry.Time, TimeSpan.FromSeconds(1));
    }

    /// <summary>Adds the service rpcnet.Director.</summary>
    /// <exception cref="InvalidOperationException">The map already contains the service.</exception>
    public void AddTo(RpcServiceMap services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddService<IDirectorService>(this);
    }

    /// <summary>Ends the clients' streams when the server drains.</summary>
    public void Attach(RpcServer server)
    {
        ArgumentNullException.ThrowIfNull(server);
        _drainStarted = server.DrainStarted;
    }

    async IAsyncEnumerable<DirectorView> IDirectorService.WatchAsync(
        DirectorRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var expression = ReadExpression(request.Tags);
        var client = _context.Context?.RemoteEndPoint;
        var address = client?.Address ?? IPAddress.None;
        if (_clients.TryEnter(address) is { } reason)
        {
            if (_log.ShouldLog(out var suppressed))
            {
                RoutingLog.ClientRefused(_registry.Logger, client, reason, suppressed);
            }

            throw new RpcFaultException(RpcStatusCode.ResourceExhausted, "The director has too many clients. Ask another one.");
        }

        try
        {
            await foreach (var view in FollowAsync(request, expression, cancellationToken).ConfigureAwait(false))
            {
                yield return view;
            }
        }
        finally
        {
            _clients.Leave(address);
        }
    }

    private async IAsyncEnumerable<DirectorView> FollowAsync(
        DirectorRequest request, TagExpression expression, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var key = ConsistentHashBalancer.HashOf(request.SubsetKey);
        var most = Math.Clamp(request.MaxWorkers, 1, MaxWorkers);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _drainStarted);
        using var timer = new PeriodicTimer(Interval, _registry.Time);
        List<DirectorWorker>? sent = null;
        var sentAt = 0L;

        // A director that is still joining would report no workers. One that drains still answers its own host.
        await _registry.Endpoints.Resolved.WaitAsync(ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (sent is null || !_drainStarted.IsCancellationRequested)
        {
            var workers = View(expression, request.AmongAllMembers, key, most);
            if (sent is null || !AreEqual(sent, workers) || _registry.Time.GetElapsedTime(sentAt) >= Heartbeat)
            {
                sent = workers;
                sentAt = _registry.Time.GetTimestamp();
                yield return new DirectorView { Workers = workers, Cluster = _registry.ClusterName };
            }

            try
            {
                await timer.WaitForNextTickAsync(ended.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_drainStarted.IsCancellationRequested)
            {
                yield break;
            }
        }
    }

    ValueTask IDirectorService.ReportFailureAsync(string workerId, string reason, CancellationToken cancellationToken)
    {
        var reporter = _context.Context is { } call
            ? call.PeerCertificate?.Thumbprint ?? call.RemoteEndPoint?.Address.ToString() ?? ""
            : "";
        foreach (var worker in _registry.Members)
        {
            if (worker.Id.Value == workerId)
            {
                _registry.OnReported(worker, _reports.Add(worker, reporter), _options.ReportQuorum, Shorten(reason));
            }
        }

        return ValueTask.CompletedTask;
    }

    private static TagExpression ReadExpression(string text)
    {
        if (text.Length > MaxExpressionLength)
        {
            throw new RpcFaultException(
                RpcStatusCode.InvalidArgument, $"The tag expression has {text.Length} characters, but a director accepts {MaxExpressionLength}.");
        }

        if (!TagExpression.TryParse(text, out var expression, out var complaint))
        {
            throw new RpcFaultException(RpcStatusCode.InvalidArgument, complaint);
        }

        return expression.Count <= MaxConditions
            ? expression
            : throw new RpcFaultException(
                RpcStatusCode.InvalidArgument, $"The tag expression has {expression.Count} conditions, but a director accepts {MaxConditions}.");
    }

    private static string Shorten(string text) => text.Length > 200 ? text[..200] : text;

    /// <summary>
    /// Whether the lists are equal except for loads. Loads change all the time and are sent with the next list. A client averages the load
    /// over a second anyway.
    /// </summary>
    private static bool AreEqual(List<DirectorWorker> left, List<DirectorWorker> right) =>
        left.Count == right.Count && left.Zip(right).All(static pair =>
            pair.First.Id == pair.Second.Id
            && pair.First.Generation == pair.Second.Generation
            && pair.First.Address == pair.Second.Address
            && pair.First.IsDoubtful == pair.Second.IsDoubtful
            && (pair.First.Load?.Phase ?? WorkerPhase.Ready) == (pair.Second.Load?.Phase ?? WorkerPhase.Ready)
            && (pair.First.Load?.Capacity ?? 0) == (pair.Second.Load?.Capacity ?? 0)
            && pair.First.Tags.Count == pair.Second.Tags.Count
            && pair.First.Tags.All(t => pair.Second.Tags.TryGetValue(t.Key, out var value) && value == t.Value));

    /// <summary>
    /// Returns the matching workers. If there are too many, returns those whose hashes are closest to the client's key, so that subsets
    /// differ evenly.
    /// </summary>
    private List<DirectorWorker> View(TagExpression expression, bool amongAllMembers, ulong key, int most)
    {
        var workers = _registry.ListForClient(expression, amongAllMembers);
        if (!workers.TrueForAll(_registry.IsWorker))
        {
            _registry.StartWatchingAllMembers();
            _registry.RememberCalled(expression.ToString());
        }

        if (workers.Count > most)
        {
            workers = [.. workers.OrderBy(w => ConsistentHashBalancer.Mix(key ^ w.Hash)).Take(most).OrderBy(static w => w.Id)];
        }

        return workers.ConvertAll(Describe);
    }

    /// <summary>Describes a worker. All clients share the description until something about the worker changes.</summary>
    private DirectorWorker Describe(Worker worker)
    {
        var (tags, report) = (worker.Tags, worker.Report);
        var isDoubtful = worker.State is RpcEndpointState.Suspect or RpcEndpointState.Ejected;
        if (_descriptions.TryGetValue(worker, out var known)
            && known.Tags == tags && known.Worker.Load == report && known.Worker.IsDoubtful == isDoubtful)
        {
            return known.Worker;
        }

        var description = new DirectorWorker
        {
            Id = worker.Id.Value,
            Generation = worker.Identity.Generation,
            Address = worker.Address.ToString(),
            Tags = tags.ToDictionary(),
            IsDoubtful = isDoubtful,
            Load = report,
            NamesItself = worker.Member.NamesItself,
        };
        _descriptions.AddOrUpdate(worker, new Description(tags, description));
        return description;
    }

    /// <param name="Tags">The worker's tags when it was described.</param>
    /// <param name="Worker">The description.</param>
    private sealed record Description(FrozenDictionary<string, string> Tags, DirectorWorker Worker);
}
