using Microsoft.Extensions.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

[Tier(Tier.CI)]
public sealed class StoppingTests
{
    [Theory(Timeout = 90_000)]
    [InlineData("stall")]
    [InlineData("stop quietly")]
    public async Task Stream_OfAWorkerThatStops_NeverLooksComplete(string mode)
    {
        await using var deployment = await new Deployment
        {
            Serve = static rpc => rpc.AddService<ITwin, Twin>(),
            ConfigureWorker = static builder =>
            {
                builder.Configuration["RpcNet:Server:DrainTimeout"] = "100ms";
                builder.Services.AddScoped<Tenant>().AddHttpContextAccessor();
            },
            MapWorker = static app => app.MapGroup("plain").MapRpcService<ITwin>(),
            ConfigureFront = static builder => builder.Services.AddRpcClient<ITwin>(Deployment.Target),
            MapFront = static app => app.MapGroup("plain").MapRpcService<ITwin>(),
        }.StartAsync();
        var events = await Task.WhenAll(BeginAsync(deployment.Worker, "Watch"), BeginAsync(deployment.Front, "Watch"));
        var downloads = await Task.WhenAll(BeginAsync(deployment.Worker, "Open"), BeginAsync(deployment.Front, "Open"));
        await using var items = deployment.Front.Services.GetRequiredService<ITwin>().WatchAsync(mode).GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());

        await deployment.Worker.Services.GetRequiredService<IHost>().StopAsync();

        await Assert.ThrowsAsync<RpcFaultException>(async () => await items.MoveNextAsync());
        await Assert.AllAsync(events, static async body => Assert.Contains("event: error", await body.ReadAsStringAsync()));
        await Assert.AllAsync(downloads, static body => Assert.ThrowsAsync<HttpRequestException>(body.ReadAsStringAsync));

        async Task<HttpContent> BeginAsync(Site site, string method) =>
            (await site.Http.SendAsync(
                TwinFixture.CreateRequest(Way.Local, "plain", method, mode), HttpCompletionOption.ResponseHeadersRead)).Content;
    }
}
