namespace RpcNet;

/// <summary>
/// One call of a decorator that has call options. A contract's methods have no parameter for them, so they travel with the flow until
/// they reach a client of the same contract.
/// </summary>
internal sealed class DecoratedCall(Type contract, RpcCallOptions options)
{
    private static readonly AsyncLocal<DecoratedCall?> Current = new();

    /// <summary>False in most programs, which saves their calls a lookup.</summary>
    private static bool _isUsed;

    private readonly DecoratedCall? _outer = Current.Value;
    private readonly Type _contract = contract;
    private readonly RpcCallOptions _options = options;

    /// <summary>Completes when the decorator's call has ended; null until that's known.</summary>
    public Task? Ended { get; set; }

    /// <summary>Returns a call's options with those of the decorators that it has come through.</summary>
    /// <exception cref="InvalidOperationException">The call may be that of another caller than the one who has set the options.</exception>
    public static RpcCallOptions? AddOptions(RpcMethod method, RpcCallOptions? options)
    {
        for (var call = _isUsed ? Current.Value : null; call is not null; call = call._outer)
        {
            if (method.Contract is not { } called || !(called.IsAssignableTo(call._contract) || called.IsAssignableFrom(call._contract)))
            {
                continue;
            }

            if (call.Ended is not { IsCompleted: true })
            {
                options = RpcCallOptions.Add(options, call._options);
            }
            else if (call._options is { NamedUser: not null } or { Metadata.Count: > 0 })
            {
                throw new InvalidOperationException(
                    $"A decorator calls {method.FullName} after its own call has ended, so the user and the metadata of that call "
                    + $"may be someone else's. Await the call in the decorator, or implement IRpcClient<{call._contract.Name}> there.");
            }
        }

        return options;
    }

    /// <summary>Runs a step of the call. What the step awaits or starts belongs to the call too.</summary>
    public TResult Run<TResult>(Func<TResult> step)
    {
        var outer = Current.Value;
        _isUsed = true;
        Current.Value = this;
        try
        {
            return step();
        }
        finally
        {
            Current.Value = outer;
        }
    }
}
