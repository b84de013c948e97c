namespace RpcNet.Habits.Seam.OnRpcNet;

internal sealed class RpcNetCall(RpcCallContext context, IServiceProvider services, CancellationToken token) : Call
{
    public override IServiceProvider Services => services;

    public override object? Request { get => context.Request; set => context.Request = value; }

    public override object? Response { get => context.Response; set => context.Response = value; }

    public override CancellationToken CancellationToken => token;

    public override TimeSpan? RemainingTime => context.RemainingTime;

    public override void AddHeader(string key, string value) => context.RequestMetadata.Add(key, value);

    protected override IEnumerable<string> FindHeaders(string key) =>
        context.RequestMetadata.Where(entry => entry.Key == key).Select(entry => entry.Value.ToString());
}
