using System.ComponentModel;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>Calls the workers that a director reports.</summary>
[Obsolete("Use an RpcChannel with the target DirectorTarget.Create(…)."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DirectorClient : RpcInvoker, IAsyncDisposable
{
    /// <summary>Creates the client. It doesn't connect yet.</summary>
    /// <param name="transport">The engine.</param>
    /// <param name="configure">Returns the options of the connections to a worker.</param>
    /// <param name="options">The directors, and how to call.</param>
    /// <param name="loggerFactory">Where to log.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="seed">The seed of all random choices; null uses the clock.</param>
    /// <param name="configureDirector">Returns the options of the connection to a director; null uses <paramref name="configure"/>.</param>
    public DirectorClient(
        ITransport transport,
        Func<EndPoint, RpcChannelOptions> configure,
        DirectorClientOptions options,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        int? seed = null,
        Func<EndPoint, RpcChannelOptions>? configureDirector = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentNullException.ThrowIfNull(options);
        var channel = new RpcChannelOptions
        {
            Target = DirectorTarget.Create(
                string.Join(',', options.Directors),
                options.Calls.Tags,
                isAmongWorkers: true,
                transport,
                director => (configureDirector ?? configure)(director.EndPoint!),
                loggerFactory,
                timeProvider),
            Tls = RpcChannelOptions.NoTls,
            OfServer = configure,
            Balancing = options.Workers.Owner.Balancing,
            Retries = options.Calls.Retries,
            DefaultTimeout = options.Calls.DefaultTimeout,
        };
        Channel = new RpcChannel(transport, channel, loggerFactory, timeProvider, seed is { } given ? new Random(given) : null);
    }

    private RpcChannel Channel { get; }

    /// <summary>Starts to follow the directors. Completes when one of them has reported the workers.</summary>
    public Task StartAsync(CancellationToken cancellationToken = default) => Channel.ResolveAsync(cancellationToken);

    /// <inheritdoc cref="RpcChannel.CreateClient"/>
    public TService CreateClient<TService>(RpcCallOptions? options = null)
        where TService : class => Channel.CreateClient<TService>(options);

    /// <inheritdoc/>
    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        Channel.InvokeUnaryAsync(method, request, options, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input, RpcCallOptions? options, CancellationToken cancellationToken) =>
        Channel.InvokeClientStreamingAsync(method, request, input, options, cancellationToken);

    /// <inheritdoc/>
    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input, RpcCallOptions? options, CancellationToken cancellationToken) =>
        Channel.InvokeStreaming(method, request, input, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Channel.DisposeAsync();
}
