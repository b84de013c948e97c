using System.Collections.Concurrent;
using System.Collections.Immutable;
using RpcNet.Balancing;
using RpcNet.Client.Internal;

namespace RpcNet.Client;

public sealed partial class RpcChannel
{
    private const int MaxNamedMethods = 1024;

    private readonly ConcurrentDictionary<(string Name, Type Request, Type Response), RpcMethod> _namedMethods = new();

    /// <summary>Calls a method by its name, with raw bytes as request and response.</summary>
    /// <param name="method">"service/method".</param>
    /// <param name="payload">The request.</param>
    /// <param name="idempotent">Whether running the method twice does no harm.</param>
    /// <param name="options">The call's options.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ArgumentException">The name is malformed.</exception>
    /// <exception cref="RpcFaultException">The call ended with a status.</exception>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        string method,
        ReadOnlyMemory<byte> payload,
        bool idempotent = false,
        RpcCallOptions? options = null,
        CancellationToken cancellationToken = default) =>
        InvokeUnaryAsync(Named(method, RpcMarshaller.Raw, RpcMarshaller.Raw, idempotent), payload, options, cancellationToken);

    /// <summary>Calls a method by its name.</summary>
    /// <param name="method">"service/method".</param>
    /// <param name="request">The request.</param>
    /// <param name="idempotent">Whether running the method twice does no harm.</param>
    /// <param name="options">The call's options.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ArgumentException">The name is malformed.</exception>
    /// <exception cref="RpcFaultException">The call ended with a status.</exception>
    public ValueTask<TResponse> CallAsync<TRequest, TResponse>(
        string method,
        TRequest request,
        bool idempotent = false,
        RpcCallOptions? options = null,
        CancellationToken cancellationToken = default) =>
        InvokeUnaryAsync(
            Named(method, RpcMarshaller.Value<TRequest>(), RpcMarshaller.Value<TResponse>(), idempotent), request, options, cancellationToken);

    /// <summary>
    /// Calls every server of the target and returns the outcome at each, including failures. Drained servers are called too. The outcome at a
    /// server that is still starting is Unavailable. Doesn't retry.
    /// </summary>
    /// <remarks>
    /// Create the arguments outside of the delegate, which runs once for each server. Each run needs its own <c>IAsyncEnumerable</c> or
    /// <c>Stream</c> argument.
    /// </remarks>
    /// <param name="call">Makes the call with a client of one server. Arguments that all of its runs share are read only once.</param>
    /// <param name="options">The options of each call.</param>
    /// <param name="maxParallelCalls">How many servers are called at the same time.</param>
    /// <param name="cancellationToken">Cancels all calls.</param>
    /// <exception cref="RpcFaultException">Unavailable: the target has no servers.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async ValueTask<ImmutableArray<RpcEndpointOutcome<TResult>>> CallAllAsync<TService, TResult>(
        Func<TService, CancellationToken, ValueTask<TResult>> call,
        RpcCallOptions? options = null,
        int maxParallelCalls = 64,
        CancellationToken cancellationToken = default)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(call);
        var contract = RpcContracts.Get<TService>();
        ArgumentOutOfRangeException.ThrowIfLessThan(maxParallelCalls, 1);
        var endpoints = await _context.ListAsync(options, cancellationToken).ConfigureAwait(false);
        var calls = new CallToAll<TResult>(_context, endpoints, CallOneAsync);
        return await calls.RunAsync(maxParallelCalls, cancellationToken).ConfigureAwait(false);

        ValueTask<TResult> CallOneAsync(ChannelInvoker server, CancellationToken token) =>
            call(contract.CreateClient(_filters.Wrap(server), options), token);
    }

    /// <summary>Returns an invoker that calls one of the target's servers (<see cref="Endpoints"/>). It doesn't retry.</summary>
    public RpcInvoker ForEndpoint(RpcEndpoint endpoint)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return _filters.Wrap(new ChannelInvoker(_context) { OnlyServer = endpoint });
    }

    private RpcUnaryMethod<TRequest, TResponse> Named<TRequest, TResponse>(
        string name, RpcMarshaller<TRequest> request, RpcMarshaller<TResponse> response, bool idempotent)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (_namedMethods.TryGetValue((name, typeof(TRequest), typeof(TResponse)), out var known)
            && known is RpcUnaryMethod<TRequest, TResponse> method && method.Idempotent == idempotent
            && ScopedMarshaller<TRequest>.Unwrap(method.Request) == request)
        {
            return method;
        }

        var slash = name.IndexOf('/', StringComparison.Ordinal);
        if (slash <= 0 || slash == name.Length - 1)
        {
            throw new ArgumentException($"'{name}' isn't a method name; it must be of the form 'service/method'.", nameof(name));
        }

        method = new RpcUnaryMethod<TRequest, TResponse>(name[..slash], name[(slash + 1)..], request, response, idempotent);
        method.BindTo(Messages.MessageUses.FindScope(nameof(CallAsync), name, typeof(TRequest), typeof(TResponse)));
        if (_namedMethods.Count < MaxNamedMethods)
        {
            _namedMethods[(name, typeof(TRequest), typeof(TResponse))] = method;
        }

        return method;
    }
}
