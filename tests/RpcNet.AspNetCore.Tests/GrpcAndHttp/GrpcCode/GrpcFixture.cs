using Doors.Protos;
using Grpc.Core;
using RpcNet.Grpc;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>The ways from a generated client to the same class. Kestrel is the original, which shows that a test expects what gRPC does.</summary>
public enum Way
{
    Kestrel,
    Direct,
    Gateway,
}

internal static class GrpcFixture
{
    public static Task<Deployment> StartAsync(Action<WebApplicationBuilder>? configureWorker = null) =>
        new Deployment { ConfigureWorker = configureWorker, MapWorker = static app => app.MapGrpcService<GrpcProbe>() }.StartAsync();

    public static ChannelBase ChannelOf(this Deployment deployment, Way way) => way switch
    {
        Way.Kestrel => deployment.Worker.Grpc,
        Way.Gateway => deployment.Front.Grpc,
        _ => deployment.Own(deployment.Front.Services.GetRequiredService<IRpcChannelFactory>().Create(Deployment.Target)).AsGrpcChannel(),
    };

    public static Probe.ProbeClient ClientOf(this Deployment deployment, Way way) => new(deployment.ChannelOf(way));
}
