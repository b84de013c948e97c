namespace RpcNet.Client.Internal;

/// <summary>The filters of a channel. All members may be called concurrently.</summary>
internal sealed class ClientFilters(RpcChannelOptions options)
{
    public IReadOnlyList<IRpcFilter> All { get; } = options.Filters;

    /// <summary>Runs all filters, and then the call.</summary>
    public RpcFilterDelegate Pipeline { get; } =
        new FilterPipelines(options.Filters).Compose(static context => ((ClientCallContext)context).SendAsync());

    /// <inheritdoc cref="RpcChannelOptions.Services"/>
    public IServiceProvider? Services { get; } = options.Services;

    /// <summary>Returns an invoker whose calls pass the filters first.</summary>
    public RpcInvoker Wrap(ChannelInvoker invoker) => All.Count == 0 ? invoker : new FilteredInvoker(this, invoker);
}
