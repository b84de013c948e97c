using Doors.Protos;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Aot.Hosted;

/// <summary>A gRPC service, called over RpcNet and through the gateway.</summary>
internal static class GrpcCode
{
    public static async Task CheckAsync()
    {
        using var server = await StartAsync(static rpc =>
            rpc.AddGrpcService<Service>().Services.AddGrpc(static o => o.Interceptors.Add<Stamp>()));
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        Configure(builder);
        builder.WebHost.UseUrls("http://127.0.0.1:0")
            .ConfigureKestrel(static k => k.ConfigureEndpointDefaults(static e => e.Protocols = HttpProtocols.Http2));
        builder.Services.AddRpcGrpcClient<Probe.ProbeClient>(server.GetAddress());
        await using var front = builder.Build();
        front.MapRpcGrpcGateway(server.GetAddress());
        await front.StartAsync();
        using var http = GrpcChannel.ForAddress(front.Urls.Single(), new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });
        await CheckAsync("gRPC", front.Get<Probe.ProbeClient>(), StatusCode.PermissionDenied);
        await CheckAsync("gateway", new Probe.ProbeClient(http), StatusCode.Unauthenticated);
    }

    private static async Task CheckAsync(string door, Probe.ProbeClient client, StatusCode refusal)
    {
        Check($"{door}: an idempotent call is sent again", "a!", (await client.ReadAsync(new Note { Text = "a" })).Text);
        using var download = client.Download(new Note { Text = "b" });
        Check($"{door}: stream", "b", (await download.ResponseStream.ReadAllAsync().SingleAsync()).Text);
        using var refused = client.AskAsync(new Note());
        await Task.WhenAny(refused.ResponseAsync);
        Check($"{door}: [Authorize]", refusal, refused.GetStatus().StatusCode);
    }

    private sealed class Service : Probe.ProbeBase
    {
        private static int s_reads;

        public override Task<Note> Read(Note request, ServerCallContext context) =>
            s_reads++ % 2 == 0 ? throw new RpcException(new Status(StatusCode.Unavailable, "not yet")) : Task.FromResult(request);

        public override Task Download(Note request, IServerStreamWriter<Note> responseStream, ServerCallContext context) =>
            responseStream.WriteAsync(request);

        [Authorize(Roles = "admin")]
        public override Task<Note> Ask(Note request, ServerCallContext context) => Task.FromResult(request);
    }

    private sealed class Stamp : Interceptor
    {
        public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
            TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
        {
            (request as Note)!.Text += "!";
            return continuation(request, context);
        }
    }
}
