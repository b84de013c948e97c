namespace RpcNet;

/// <summary>The generated description of a contract. It creates clients and binds implementations.</summary>
/// <typeparam name="TService">The contract interface.</typeparam>
public abstract class RpcContract<TService> : IRpcContract, IValidatedContract
    where TService : class
{
    /// <inheritdoc/>
    public abstract string ServiceName { get; }

    /// <inheritdoc/>
    public abstract IReadOnlyList<RpcMethod> Methods { get; }

    /// <inheritdoc/>
    public Type ServiceType => typeof(TService);

    /// <summary>Creates a client that makes its calls with <paramref name="invoker"/>.</summary>
    public abstract TService CreateClient(RpcInvoker invoker, RpcCallOptions? options = null);

    /// <summary>Passes every method to the binder, with the delegate that calls it on an implementation.</summary>
    public abstract void Bind(IRpcMethodBinder<TService> binder);

    IReadOnlyList<Type> IValidatedContract.KeepArgumentTypes() => KeepArgumentTypes();

    /// <summary>Makes the trimmer keep what validation reads of the contract and its arguments, and returns those types.</summary>
    protected virtual Type[] KeepArgumentTypes() => [];
}

/// <summary>The description of a contract, without its type.</summary>
public interface IRpcContract
{
    /// <summary>The service's name on the wire.</summary>
    string ServiceName { get; }

    /// <summary>The contract interface.</summary>
    Type ServiceType { get; }

    /// <summary>The methods, in the order in which they're declared.</summary>
    IReadOnlyList<RpcMethod> Methods { get; }
}

/// <summary>Receives the methods of a contract from generated code, each with the delegate that calls it.</summary>
/// <typeparam name="TService">The contract interface.</typeparam>
public interface IRpcMethodBinder<TService>
    where TService : class
{
    /// <summary>Binds a unary method.</summary>
    void Unary<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        Func<TService, TRequest, CancellationToken, ValueTask<TResponse>> handler);

    /// <summary>Binds a method that takes a stream and returns one response.</summary>
    void ClientStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, ValueTask<TOutput>> handler);

    /// <summary>Binds a method that returns a stream. It can take a stream as well.</summary>
    void Streaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, IAsyncEnumerable<TOutput>> handler);
}
