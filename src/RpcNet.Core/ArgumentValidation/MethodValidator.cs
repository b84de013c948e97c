using System.Runtime.CompilerServices;

namespace RpcNet.ArgumentValidation;

/// <summary>Validates what callers send to one method. Immutable.</summary>
/// <param name="arguments">The rules of each argument; null for one without any.</param>
/// <param name="items">The rules of each item of the client's stream; null without any.</param>
internal sealed class MethodValidator(RuleCatalog catalog, ValueRules?[] arguments, ValueRules? items)
{
    /// <summary>Returns a delegate that runs the handler only with valid arguments.</summary>
    public RpcFilterDelegate Guard(RpcFilterDelegate handler) => context =>
        Validate(new(catalog, context.Services), context.Request) is { } fault ? ValueTask.FromException(fault) : handler(context);

    /// <summary>Returns a marshaller that names the invalid members of a request that it can't read.</summary>
    public RpcMarshaller<T> ForRequest<T>(RpcMarshaller<T> marshaller) => new ValidatingMarshaller<T>(
        marshaller, (request, isPartial) => isPartial ? Validate(new(catalog, services: null) { IsPartial = true }, request) : null);

    /// <summary>Returns a marshaller for one stream, which throws instead of returning an invalid item.</summary>
    public RpcMarshaller<T> ForItems<T>(RpcMarshaller<T> marshaller, IServiceProvider? services)
    {
        var (run, index) = (new ValidationRun(catalog, services), 0L);
        return items is null ? marshaller : new ValidatingMarshaller<T>(marshaller, (item, isPartial) =>
        {
            run.IsPartial = isPartial;
            run.Validate(items, item, index++);
            return run.CreateFault(mayHaveExecuted: true);
        });
    }

    private RpcFaultException? Validate(ValidationRun run, object? request)
    {
        for (var i = 0; i < arguments.Length; i++)
        {
            if (arguments[i] is { } rules)
            {
                run.Validate(rules, arguments.Length == 1 ? request : ((ITuple)request!)[i], index: null);
            }
        }

        return run.CreateFault(mayHaveExecuted: false);
    }
}
