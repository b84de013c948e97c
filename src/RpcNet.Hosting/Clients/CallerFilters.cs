using RpcNet.Client;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Clients;

/// <summary>Runs a client's filters, and tells the call which of them need the caller, whose scope or request can end first.</summary>
internal sealed class CallerFilters(IRpcFilter[] filters, ScopedDependencies dependencies) : IRpcFilter
{
    private readonly bool[] _readsRequest =
        Array.ConvertAll(filters, f => dependencies.ReadsRequest((f as ScopedFilter)?.Type ?? f.GetType()));

    /// <summary>Returns the filters for a channel.</summary>
    public static IRpcFilter[] Arrange(IRpcFilter[] filters, ScopedDependencies dependencies) =>
        filters.Length == 0 ? [] : [new CallerFilters(filters, dependencies)];

    public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
    {
        var steps = Array.ConvertAll(filters, static f => (f as ScopedFilter)?.CopyForAttempt() ?? f);
        var running = RunAsync(steps, position: 0, context, next);
        if (!running.IsCompleted)
        {
            foreach (var step in steps)
            {
                (step as ScopedFilter)?.Reserve(context);
            }
        }

        return running;
    }

    private ValueTask RunAsync(IRpcFilter[] steps, int position, RpcCallContext context, RpcFilterDelegate last)
    {
        if (position == steps.Length)
        {
            return last(context);
        }

        context.BeginTurn(position);
        return steps[position].InvokeAsync(context, call =>
        {
            if (_readsRequest[position])
            {
                call.OnCallerNeeded(steps[position].GetType(), CallerSource.Request);
            }

            call.EndTurn(position);
            return RunAsync(steps, position + 1, call, last);
        });
    }
}
