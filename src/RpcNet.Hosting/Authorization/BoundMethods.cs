namespace RpcNet.Hosting.Authorization;

/// <summary>Finds the methods that a server gets from a contract. A hand-written contract may bind more than it lists.</summary>
internal sealed class BoundMethods<TService> : IRpcMethodBinder<TService>
    where TService : class
{
    private readonly List<string> _names = [];

    /// <summary>Returns their full names.</summary>
    /// <exception cref="InvalidOperationException">The contract lists a method that its interface doesn't have.</exception>
    public static List<string> Find()
    {
        var contract = RpcContracts.Get<TService>();
        foreach (var method in contract.Methods)
        {
            _ = MethodAttributes.FindDeclarations(typeof(TService), method);
        }

        var binder = new BoundMethods<TService>();
        contract.Bind(binder);
        return binder._names;
    }

    public void Unary<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, Func<TService, TRequest, CancellationToken, ValueTask<TResponse>> handler) => _names.Add(method.FullName);

    public void ClientStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, ValueTask<TOutput>> handler) => _names.Add(method.FullName);

    public void Streaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, IAsyncEnumerable<TOutput>> handler) => _names.Add(method.FullName);
}
