using System.Text.Json;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace RpcNet.Habits.Seam.OnGrpc;

/// <summary>The methods of <see cref="IShop"/>. They use JSON, so that both frameworks carry the same types.</summary>
internal sealed class GrpcMethods : IServiceMethodProvider<GrpcShop>
{
    public static Method<string, string> Ask { get; } = Create<string, string>(MethodType.Unary, "Ask");

    public static Method<string, string> LookUp { get; } = Create<string, string>(MethodType.Unary, "LookUp");

    public static Method<Order, string> Place { get; } = Create<Order, string>(MethodType.Unary, "Place");

    public static Method<string, IEnumerable<string>> List { get; } =
        Create<string, IEnumerable<string>>(MethodType.Unary, "List");

    public static Method<string, string> Watch { get; } = Create<string, string>(MethodType.ServerStreaming, "Watch");

    public static Method<string, string> Upload { get; } = Create<string, string>(MethodType.ClientStreaming, "Upload");

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcShop> context)
    {
        context.AddUnaryMethod(Ask, [], (shop, question, call) => shop.Plan.Ask(question, GrpcCall.Of(call)));
        context.AddUnaryMethod(LookUp, [], (shop, question, call) => shop.Plan.Ask(question, GrpcCall.Of(call)));
        context.AddUnaryMethod(Place, [], (shop, order, call) => shop.Plan.Place(order, GrpcCall.Of(call)));
        context.AddUnaryMethod(List, [], (shop, _, call) => Task.FromResult(shop.Plan.List(GrpcCall.Of(call))));
        context.AddClientStreamingMethod(
            Upload, [], (shop, items, call) => shop.Plan.Upload(items.ReadAllAsync(), GrpcCall.Of(call)));
        context.AddServerStreamingMethod(Watch, [], async (shop, _, writer, call) =>
        {
            await foreach (var item in shop.Plan.Watch(GrpcCall.Of(call)))
            {
                await writer.WriteAsync(item);
            }
        });
    }

    private static Method<TRequest, TResponse> Create<TRequest, TResponse>(MethodType type, string name) =>
        new(type, "habits.v1.Shop", name, CreateMarshaller<TRequest>(), CreateMarshaller<TResponse>());

    private static Marshaller<T> CreateMarshaller<T>() =>
        new(value => JsonSerializer.SerializeToUtf8Bytes(value), bytes => JsonSerializer.Deserialize<T>(bytes)!);
}
