namespace RpcNet.Habits.Seam.OnRpcNet;

internal sealed class RpcNetShop(ServerPlan plan, IServiceProvider services, IRpcContextAccessor accessor) : IShop
{
    public Task<string> AskAsync(string question, CancellationToken token) => plan.Ask(question, GetCall(token));

    public Task<string> LookUpAsync(string question, CancellationToken token) => AskAsync(question, token);

    public Task<string> PlaceAsync(Order order, CancellationToken token) => plan.Place(order, GetCall(token));

    public Task<IEnumerable<string>> ListAsync(CancellationToken token) => Task.FromResult(plan.List(GetCall(token)));

    public IAsyncEnumerable<string> WatchAsync(CancellationToken token) => plan.Watch(GetCall(token));

    public Task<string> UploadAsync(IAsyncEnumerable<string> items, CancellationToken token) =>
        plan.Upload(items, GetCall(token));

    private RpcNetCall GetCall(CancellationToken token) => new(accessor.Context!, services, token);
}
