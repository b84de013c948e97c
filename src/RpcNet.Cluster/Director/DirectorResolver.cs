using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Cluster.Director;

/// <summary>
/// Finds the workers that a director reports, for processes outside the cluster. Follows one of several directors and switches to the next
/// when the connection is lost. Until then the channel keeps the workers that it knows.
/// </summary>
internal sealed class DirectorResolver : IRpcResolver
{
    /// <summary>The most workers that a director returns. In a larger cluster, each client gets a different subset.</summary>
    private const int MaxWorkers = 100;

    private readonly IReadOnlyList<string> _directors;
    private readonly string _tags;
    private readonly ITransport _transport;
    private readonly Func<RpcTarget, RpcChannelOptions> _configure;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly string _subsetKey = Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture);
    private readonly KnownWorkers _known = new();
    private readonly BackgroundTasks _reports = new();
    private volatile Followed? _followed;
    private int _attempts;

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
        _tags = tags;
        _transport = transport;
        _configure = configure;
        _loggers = loggers ?? NullLoggerFactory.Instance;
        _logger = _loggers.CreateLogger<DirectorResolver>();
        _time = time ?? TimeProvider.System;
    }

    public bool WatchesHealth => true;

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var attempt = _attempts++;
        var director = _directors[attempt % _directors.Count];
        var options = _configure(director);
        var channel = new RpcChannel(_transport, options, _loggers, _time);
        await using (channel.ConfigureAwait(false))
        {
            var request = new DirectorRequest { Tags = _tags, MaxWorkers = MaxWorkers, SubsetKey = _subsetKey };
            try
            {
                await foreach (var view in channel.CreateClient<IDirectorService>().WatchAsync(request, cancellationToken).ConfigureAwait(false))
                {
                    if (_followed is null)
                    {
                        _followed = new Followed(channel, cancellationToken);
                        RoutingLog.DirectorFollowed(_logger, director, view.Workers.Count);
                    }

                    var named = view.Workers.Select(w => ToEndpoint(w, options.Host)).OfType<ResolvedEndpoint>().ToList();
                    var unconfirmed = _known.Unconfirmed;
                    var workers = _known.Update(attempt, named, isConnected);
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
                await _reports.WhenDoneAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Reports a failed worker to the director, which ejects it for all clients once enough of them have reported it.</summary>
    public void ReportEjection(string id, string reason)
    {
        if (_followed is { } director)
        {
            _reports.Add(ReportAsync(director, id[..id.LastIndexOf('/')], reason));
        }
    }

    private async Task ReportAsync(Followed director, string workerId, string reason)
    {
        try
        {
            await director.Channel.CreateClient<IDirectorService>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(2) })
                .ReportFailureAsync(workerId, reason, director.Stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (director.Stopping.IsCancellationRequested)
        {
            // The channel is being disposed.
        }
        catch (Exception e)
        {
            RoutingLog.ReportFailed(_logger, workerId, e.Message);
        }
    }

    private ResolvedEndpoint? ToEndpoint(DirectorWorker worker, LocalHost? host)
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
            OwnHost = host?.MemberId == worker.Id ? host : null,
            Tags = worker.Tags.ToFrozenDictionary(StringComparer.Ordinal),
            State = worker.IsDoubtful ? ResolvedState.Suspect : ResolvedState.Ready,
            Load = worker.Load?.ToServerLoad(),
        };
    }

    /// <summary>The current director.</summary>
    /// <param name="Channel">The channel to it.</param>
    /// <param name="Stopping">Cancelled when the client is disposed.</param>
    private sealed record Followed(RpcChannel Channel, CancellationToken Stopping);
}
