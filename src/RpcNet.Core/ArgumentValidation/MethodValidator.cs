using System.Runtime.CompilerServices;

namespace RpcNet.ArgumentValidation;

/// <summary>Validates what callers send to one method. Immutable.</summary>
/// <param name="arguments">The rules of each argument; null for one without any.</param>
/// <param name="items">The rules of each item of the client's stream; null without any.</param>
internal sealed class MethodValidator(RuleCatalog catalog, ValueRules?[] arguments, ValueRules? items)
{
    /// <summary>Returns a delegate that runs the handler only with valid arguments.</summary>
    public RpcFilterDelegate Guard(RpcFilterDelegate handler) => context =>
    {
        var (run, request) = (new ValidationRun(catalog, context.Services), context.Request);
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i] is { } rules)
            {
                run.Validate(rules, arguments.Length == 1 ? request : ((ITuple)request!)[i], index: null);
            }
        }

        return run.CreateFault(mayHaveExecuted: false) is { } fault ? ValueTask.FromException(fault) : handler(context);
    };

    /// <summary>Returns a stream that throws instead of returning an invalid item.</summary>
    public IAsyncEnumerable<T> Guard<T>(IAsyncEnumerable<T> input, IServiceProvider? services) => items is null ? input : ValidateAsync(input, items, services);

    private async IAsyncEnumerable<T> ValidateAsync<T>(
        IAsyncEnumerable<T> input, ValueRules rules, IServiceProvider? services, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var (run, index) = (new ValidationRun(catalog, services), 0L);
        await foreach (var item in input.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            run.Validate(rules, item, index++);
            yield return run.CreateFault(mayHaveExecuted: true) is { } fault ? throw fault : item;
        }
    }
}
