using AspNetCore.Tests.GrpcAndHttp.Cost;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.MessageLimits;

public enum Place
{
    Request,
    RequestItem,
    Response,
    ResponseItem,
}

/// <summary>A worker with <see cref="IRows"/>, and a client whose classes are older in requests and newer in responses.</summary>
internal sealed class RowsFixture : IAsyncDisposable
{
    private const string Service = "limits.v1.Rows";

    private static readonly RpcUnaryMethod<OldBatch, int> Take =
        new(Service, "Take", RpcMarshaller.Value<OldBatch>(), RpcMarshaller.Value<int>());

    private static readonly RpcStreamingMethod<RpcEmpty, OldBatch, int> Upload =
        new(Service, "Upload", RpcMethodKind.ClientStreaming, RpcMarshaller.Empty, Take.Request, Take.Response);

    private static readonly RpcUnaryMethod<Order, Batch> Give =
        new(Service, "Give", RpcMarshaller.Value<Order>(), RpcMarshaller.Value<Batch>())
        {
            Errors = RpcContracts.Get<INewRows>().Methods[0].Errors,
        };

    private static readonly RpcStreamingMethod<Order, RpcEmpty, Batch> Watch =
        new(Service, "Watch", RpcMethodKind.ServerStreaming, Give.Request, RpcMarshaller.Empty, Give.Response);

    private RowsFixture(int maxMessageBytes, IRpcSerializer serializer)
    {
        void SetLimit(WebApplicationBuilder builder) => builder.Configuration["RpcNet:Server:MaxMessageBytes"] = $"{maxMessageBytes}";
        Deployment = new()
        {
            Serve = rpc => rpc.AddService<IRows, Rows>().AddGrpcService<GrpcTables>().AddSerializer(serializer),
            ConfigureWorker = SetLimit,
            MapWorker = static app => app.MapRpcService<IRows>(),
            ConfigureFront = builder =>
            {
                SetLimit(builder);
                builder.Services.AddRpcClient<IRows>(Deployment.Target);
            },
            MapFront = static app =>
            {
                app.MapRpcService<IRows>();
                app.MapRpcGrpcGateway(Deployment.Target);
            },
        };
    }

    public Deployment Deployment { get; }

    public IRows Client => field ??= Channel.CreateClient<IRows>();

    private RpcChannel Channel => field ??=
        Deployment.Own(Deployment.Front.Services.GetRequiredService<IRpcChannelFactory>().Create(Deployment.Target));

    /// <param name="usesShapes">Whether Nerdbank.MessagePack reads and writes all of the worker's messages.</param>
    public static async Task<RowsFixture> StartAsync(int maxMessageBytes, bool usesShapes = false)
    {
        var serializer = usesShapes ? new(new Nerdbank.MessagePack.MessagePackSerializer()) : MessagePackRpcSerializer.Default;
        var fixture = new RowsFixture(maxMessageBytes, serializer);
        await fixture.Deployment.StartAsync();
        await fixture.Client.TakeAsync(new Batch());
        return fixture;
    }

    public Task WaitForWorkersAsync(int count) => Eventually.True(() => Channel.Endpoints.Length == count);

    /// <summary>Makes a call in which the older rows travel at that place.</summary>
    public async Task SendAsync(Place place, string member, int count)
    {
        var order = new Order(member, count);
        var token = TestContext.Current.CancellationToken;
        switch (place)
        {
            case Place.Request:
                await Channel.InvokeUnaryAsync(Take, OldBatch.Create(order), options: null, token);
                break;
            case Place.RequestItem:
                var items = AsyncEnumerable.Repeat(OldBatch.Create(order), 1);
                await Channel.InvokeClientStreamingAsync(Upload, default, items, options: null, token);
                break;
            case Place.Response:
                await Channel.InvokeUnaryAsync(Give, order, options: null, token);
                break;
            default:
                await Channel.InvokeStreaming(Watch, order, input: null, options: null, token).SingleAsync(token);
                break;
        }
    }

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();
}
