using System.Runtime.CompilerServices;
using Grpc.Core;

namespace RpcNet.Habits.Seam.OnGrpc;

internal sealed record GrpcShopClient(CallInvoker Invoker) : IShop
{
    public TimeSpan? Timeout { get; init; }

    public Task<string> AskAsync(string question, CancellationToken token) =>
        Invoker.AsyncUnaryCall(GrpcMethods.Ask, null, CreateOptions(token), question).ResponseAsync;

    public Task<string> LookUpAsync(string question, CancellationToken token) =>
        Invoker.AsyncUnaryCall(GrpcMethods.LookUp, null, CreateOptions(token), question).ResponseAsync;

    public Task<string> PlaceAsync(Order order, CancellationToken token) =>
        Invoker.AsyncUnaryCall(GrpcMethods.Place, null, CreateOptions(token), order).ResponseAsync;

    public Task<IEnumerable<string>> ListAsync(CancellationToken token) =>
        Invoker.AsyncUnaryCall(GrpcMethods.List, null, CreateOptions(token), "").ResponseAsync;

    public IAsyncEnumerable<string> WatchAsync(CancellationToken token) =>
        ReadAsync(Invoker.AsyncServerStreamingCall(GrpcMethods.Watch, null, CreateOptions(token), ""), token);

    public async Task<string> UploadAsync(IAsyncEnumerable<string> items, CancellationToken token)
    {
        using var call = Invoker.AsyncClientStreamingCall(GrpcMethods.Upload, null, CreateOptions(token));
        await foreach (var item in items.WithCancellation(token))
        {
            await call.RequestStream.WriteAsync(item);
        }

        await call.RequestStream.CompleteAsync();
        return await call;
    }

    private static async IAsyncEnumerable<string> ReadAsync(
        AsyncServerStreamingCall<string> call, [EnumeratorCancellation] CancellationToken token)
    {
        using (call)
        {
            await foreach (var item in call.ResponseStream.ReadAllAsync(token))
            {
                yield return item;
            }
        }
    }

    private CallOptions CreateOptions(CancellationToken token) => new([], DateTime.UtcNow + Timeout, token);
}
