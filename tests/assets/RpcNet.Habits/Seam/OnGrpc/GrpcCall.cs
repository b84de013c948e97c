using Grpc.Core;

namespace RpcNet.Habits.Seam.OnGrpc;

internal sealed class GrpcCall(IServiceProvider services, CallOptions options) : Call
{
    public override IServiceProvider Services => services;

    public override object? Request { get; set; }

    public override object? Response { get; set; }

    public override CancellationToken CancellationToken => options.CancellationToken;

    public override TimeSpan? RemainingTime => options.Deadline < DateTime.MaxValue ? options.Deadline - DateTime.UtcNow : null;

    public static GrpcCall Of(ServerCallContext context, object? request = null)
    {
        var options = new CallOptions(context.RequestHeaders, context.Deadline, context.CancellationToken);
        return new GrpcCall(context.GetHttpContext().RequestServices, options) { Request = request };
    }

    public override void AddHeader(string key, string value) => options.Headers!.Add(key, value);

    protected override IEnumerable<string> FindHeaders(string key) =>
        options.Headers!.GetAll(key).Select(entry => entry.Value);
}
