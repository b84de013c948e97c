using System.Runtime.CompilerServices;

namespace RpcNet.ArgumentValidation;

/// <summary>Validates what callers send to one method. Immutable.</summary>
/// <param name="arguments">The rules of each argument; null for one without any.</param>
/// <param name="items">The rules of each item of the client's stream; null without any.</param>
internal sealed class MethodValidator(RuleCatalog catalog, ValueRules?[] arguments, ValueRules? items)
{
    public bool ChecksArguments { get; } = Array.Exists(arguments, static rules => rules is not null);

    /// <summary>Returns a delegate that runs the handler only with valid arguments.</summary>
    public RpcFilterDelegate Guard(RpcFilterDelegate handler) => async context =>
    {
        var run = new ValidationRun(catalog, context.Services, context.CancellationToken);
        if (await ValidateAsync(run, context.Request).ConfigureAwait(false) is { } fault)
        {
            throw fault;
        }

        await handler(context).ConfigureAwait(false);
    };

    /// <summary>Whether the arguments are invalid as they have arrived. A filter may still change them.</summary>
    /// <param name="hasFilters">Filters may have to prepare the call's services, so a rule that needs one then decides nothing.</param>
    public async ValueTask<bool> WouldRefuseAsync(RpcCallContext context, bool hasFilters)
    {
        try
        {
            var run = new ValidationRun(catalog, hasFilters ? new NoServicesYet() : context.Services, context.CancellationToken);
            return await ValidateAsync(run, context.Request).ConfigureAwait(false) is not null;
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            // The rule may need what a filter provides. If it fails again after the filters, the call reports that.
            return await ValidateAsync(CreatePartialRun(), context.Request).ConfigureAwait(false) is not null;
        }
    }

    /// <summary>Returns a marshaller that names the invalid members of a request that it can't read.</summary>
    public RpcMarshaller<T> ForRequest<T>(RpcMarshaller<T> marshaller) =>
        new ExplainingMarshaller<T>(marshaller, request => ValidateAsync(CreatePartialRun(), request));

    /// <summary>Returns the items of one stream, and throws instead of returning an invalid item.</summary>
    /// <param name="read">Reads the stream with a marshaller.</param>
    public IAsyncEnumerable<T> GuardItems<T>(
        Func<RpcMarshaller<T>, IAsyncEnumerable<T>> read, RpcMarshaller<T> marshaller, RpcCallContext context)
    {
        if (items is null)
        {
            return read(marshaller);
        }

        var index = 0L;
        var run = new ValidationRun(catalog, context.Services, context.CancellationToken);
        var source = read(new ExplainingMarshaller<T>(marshaller, item => ValidateItemAsync(CreatePartialRun(), item)));
        return source.Select(async (T item, CancellationToken _) =>
            await ValidateItemAsync(run, item).ConfigureAwait(false) is { } fault ? throw fault : item);

        async ValueTask<RpcFaultException?> ValidateItemAsync(ValidationRun by, T item)
        {
            await by.ValidateAsync(items, item, index++).ConfigureAwait(false);
            return by.CreateFault(mayHaveExecuted: true);
        }
    }

    private ValidationRun CreatePartialRun() => new(catalog, services: null) { IsPartial = true };

    private async ValueTask<RpcFaultException?> ValidateAsync(ValidationRun run, object? request)
    {
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i] is { } rules)
            {
                await run.ValidateAsync(rules, arguments.Length == 1 ? request : ((ITuple)request!)[i], index: null).ConfigureAwait(false);
            }
        }

        return run.CreateFault(mayHaveExecuted: false);
    }

    private sealed class NoServicesYet : IServiceProvider
    {
        public object GetService(Type serviceType) => throw new InvalidOperationException("The call's filters haven't run yet.");
    }
}
