namespace RpcNet;

/// <summary>Combines filters into one delegate.</summary>
internal sealed class FilterPipelines(IReadOnlyList<IRpcFilter> filters)
{
    public bool IsEmpty => filters.Count == 0;

    public RpcFilterDelegate Compose(RpcFilterDelegate terminal)
    {
        var next = terminal;
        for (var i = filters.Count - 1; i >= 0; i--)
        {
            var filter = filters[i];
            var inner = next;
            next = context => filter.InvokeAsync(context, inner);
        }

        return next;
    }
}
