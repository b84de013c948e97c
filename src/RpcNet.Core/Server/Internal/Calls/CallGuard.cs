namespace RpcNet.Server.Internal;

/// <summary>How authorization enters the dispatcher, for every door. A check refuses a call by throwing a fault.</summary>
/// <param name="CheckCaller">Runs before the request is received.</param>
/// <param name="CheckService">Checks the object that handles the call; null if no object can add a rule.</param>
/// <param name="KnownClass">The expected class of that object, if <paramref name="CheckCaller"/> has all its rules.</param>
/// <param name="IsEarly">Whether the object is created and checked with the caller, instead of after the filters.</param>
internal sealed record CallGuard(
    Func<RpcCallContext, ValueTask> CheckCaller,
    Func<RpcCallContext, object, ValueTask>? CheckService = null,
    Type? KnownClass = null,
    bool IsEarly = false)
{
    public ValueTask AdmitCallerAsync(ServerCallContext context) => IsEarly ? AdmitBothAsync(context) : CheckCaller(context);

    /// <summary>A handler that creates its service itself must call this before it uses the object.</summary>
    public ValueTask CheckServiceAsync(RpcCallContext context, object service) =>
        CheckService is null || service.GetType() == KnownClass ? ValueTask.CompletedTask : CheckService(context, service);

    /// <summary>Adds the filters to a contract's handler, with the check of its object between them.</summary>
    public RpcFilterDelegate Compose(RpcFilterDelegate handler, Func<RpcFilterDelegate, RpcFilterDelegate> addFilters)
    {
        if (CheckService is null || IsEarly)
        {
            return addFilters(handler);
        }

        var filters = addFilters(context => AdmitServiceAsync((ServerCallContext)context, handler));
        return KnownClass is not null ? filters : async context =>
        {
            await filters(context).ConfigureAwait(false);
            if (context is ServerCallContext { Call.HasService: false } answered)
            {
                // A filter has answered, perhaps from a cache.
                await AdmitServiceAsync(answered, static _ => default).ConfigureAwait(false);
            }
        };
    }

    private async ValueTask AdmitBothAsync(ServerCallContext context)
    {
        await CheckCaller(context).ConfigureAwait(false);
        await AdmitServiceAsync(context, static _ => default).ConfigureAwait(false);
    }

    private ValueTask AdmitServiceAsync(ServerCallContext context, RpcFilterDelegate next)
    {
        var service = context.Call.Method.Activate!(context);
        return service.GetType() == KnownClass ? context.Call.RunWith(service, next) : CheckAndRunAsync(context, service, next);
    }

    private async ValueTask CheckAndRunAsync(ServerCallContext context, object service, RpcFilterDelegate next)
    {
        await CheckServiceAsync(context, service).ConfigureAwait(false);
        await context.Call.RunWith(service, next).ConfigureAwait(false);
    }
}
