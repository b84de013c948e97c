using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client;

namespace RpcNet.Cluster.Director;

/// <summary>Follows the workers of one director, and connects again when the stream ends.</summary>
/// <param name="channel">The channel to the director.</param>
/// <param name="changed">Called when <see cref="View"/> or <see cref="Failure"/> has changed.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where to log.</param>
internal sealed class DirectorWatch(RpcChannel channel, Action changed, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>A director sends its list every second. One that is paused keeps its connection, but its list gets old.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(3);

    private volatile DirectorView? _view;
    private volatile Exception? _failure;
    private int _streams;

    public RpcChannel Channel => channel;

    /// <summary>Null if the client has no token.</summary>
    public DirectorCredentials? Credentials { get; init; }

    /// <summary>Gets each list first, and throws if the client must not follow it.</summary>
    public required Action<DirectorView> Check { get; init; }

    /// <summary>Whether calls have the token. It changes after a refusal: a director may want the certificate, or no identity.</summary>
    public bool SendsToken { get; set; }

    /// <summary>The director's current list; null while it isn't followed.</summary>
    public DirectorView? View => _view;

    /// <summary>Why the director can't be followed; null before the first failure, and after each list.</summary>
    public Exception? Failure => _failure;

    /// <summary>The number of streams that have ended after bringing a list.</summary>
    public int EndedStreams => Volatile.Read(ref _streams);

    public static bool HasHealthy(IEnumerable<DirectorWorker> workers) => workers.Any(static w => !w.IsDoubtful);

    /// <summary>Creates a client for one call, with the current token.</summary>
    public async Task<IDirectorService> CreateClientAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var metadata = SendsToken ? await Credentials!.GetAsync(time, cancellationToken).ConfigureAwait(false) : RpcMetadata.Empty;
        return channel.CreateClient<IDirectorService>(new RpcCallOptions { Timeout = timeout, Metadata = metadata });
    }

    /// <summary>Runs until it's cancelled. Never fails.</summary>
    public async Task RunAsync(Func<DirectorRequest> getRequest, CancellationToken cancellationToken)
    {
        var random = new RandomSource(ConsistentHashBalancer.HashOf(getRequest().SubsetKey));
        var isReported = false;
        var knownWorkers = 0;
        Exception? refusal = null;
        for (var failures = 0; !cancellationToken.IsCancellationRequested; failures++)
        {
            using var silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silence.Token);
            try
            {
                var request = getRequest();
                var client = await CreateClientAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
                await foreach (var view in client.WatchAsync(request, ended.Token).ConfigureAwait(false))
                {
                    Check(view);
                    if (!isReported)
                    {
                        RoutingLog.DirectorFollowed(logger, channel.Target.Name, view.Workers.Count);
                    }

                    knownWorkers = view.Workers.Count;
                    var isRepeated = _view is not null;
                    silence.CancelAfter(MaxSilence);
                    (_view, _failure, failures, isReported) = (view, null, 0, true);
                    changed();
                    if (view.Workers.Count >= request.MaxWorkers && getRequest().MaxWorkers > request.MaxWorkers)
                    {
                        break;
                    }

                    if (isRepeated && channel.Endpoints.Length > 1 && !HasHealthy(view.Workers))
                    {
                        // The name has other directors, and this one may be cut off from the cluster.
                        break;
                    }
                }
            }
            catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unauthenticated && SendsToken && _view is not null)
            {
                // The token has expired, and the next call gets a new one.
            }
            catch (Exception e)
            {
                var failure = silence.IsCancellationRequested ? new TimeoutException($"The director at {channel.Target} has stopped answering.") : e;
                if (Credentials is not null && _view is null && e is RpcFaultException { Status: not RpcStatusCode.Unavailable })
                {
                    SendsToken = !SendsToken;
                    if (refusal is null)
                    {
                        refusal = e;
                        continue;
                    }

                    // Both ways have failed. The one with the token says more.
                    failure = SendsToken ? refusal : e;
                }

                if (isReported && !cancellationToken.IsCancellationRequested)
                {
                    RoutingLog.DirectorLost(logger, channel.Target.Name, knownWorkers, failure.Message);
                }

                (_failure, isReported) = (failure, false);
            }

            refusal = null;
            Interlocked.Add(ref _streams, _view is null ? 0 : 1);
            _view = null;
            changed();
            await Task.Delay(BackOff.Growing(FirstPause, failures, LongestPause, random), time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
