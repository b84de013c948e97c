using System.Net;
using Microsoft.AspNetCore.Routing;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

[RpcService("doors.v1.Bell")]
public interface IBell
{
    Task<string> RingAsync(CancellationToken cancellationToken = default);
}

public sealed class ClassAttributeTests
{
    [Theory(Timeout = 90_000)]
    [InlineData("type")]
    [InlineData("instance")]
    [InlineData("registered type")]
    [InlineData("registered instance")]
    public async Task AttributeOfAClass_HoweverItIsRegistered_AppliesToItsEndpoint(string way)
    {
        await using var deployment = await new Deployment
        {
            Serve = rpc => _ = way switch
            {
                "type" => rpc.AddService<IBell, Bell>().Services,
                "instance" => rpc.AddService<IBell>(new Bell()).Services,
                "registered type" => rpc.AddService<IBell, IBell>().Services.AddSingleton<IBell, Bell>(),
                _ => rpc.AddService<IBell, IBell>().Services.AddSingleton<IBell>(new Bell()),
            },
            MapWorker = static app => app.MapRpcService<IBell>(),
        }.StartAsync();

        Assert.Equal(HttpStatusCode.OK, await RingAsync("inside.example"));
        Assert.Equal(HttpStatusCode.NotFound, await RingAsync("outside.example"));

        async Task<HttpStatusCode> RingAsync(string host)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/doors.v1.Bell/Ring") { Headers = { Host = host } };
            request.Content = new StringContent("{}", null, "application/json");
            using var response = await deployment.Worker.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    [Host("inside.example")]
    private sealed class Bell : IBell
    {
        public Task<string> RingAsync(CancellationToken cancellationToken) => Task.FromResult("ring");
    }
}
