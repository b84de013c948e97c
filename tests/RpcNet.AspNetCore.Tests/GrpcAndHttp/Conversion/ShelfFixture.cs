using System.Text;
using RpcNet.Descriptions;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

/// <summary>The shelf at its own web server, behind a front end, and for the tool.</summary>
public sealed class ShelfFixture : IAsyncLifetime
{
    internal Deployment Deployment { get; } = new()
    {
        Serve = static rpc => rpc.AddService<IShelf, Shelf>(),
        MapWorker = static app => app.MapRpcService<IShelf>(),
        ConfigureFront = static builder => builder.Services.AddOpenApi().AddRpcClient<IShelf>(Deployment.Target),
        MapFront = static app =>
        {
            app.MapRpcService<IShelf>();
            app.MapOpenApi();
        },
    };

    internal RpcTestHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await Deployment.StartAsync();
        Host = Deployment.Own(await RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet().AddService<IShelf, Shelf>()));
    }

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();

    /// <summary>Sends the request both ways, which must answer alike.</summary>
    public async Task<(int Status, string Body)> PostAsync(string method, string json)
    {
        var local = await PostAsync(Deployment.Worker, method, json);
        Assert.Equal(local, await PostAsync(Deployment.Front, method, json));
        return local;
    }

    public async Task<RpcMethodDescription> DescribeAsync(string method) =>
        (await RpcServerDescription.GetAsync(Host.Channel, $"doors.v1.Shelf/{method}")).Methods.Single();

    internal static async Task<(int Status, string Body)> PostAsync(
        Site site, string method, string json, string service = "doors.v1.Shelf")
    {
        using var content = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await site.Http.PostAsync($"/{service}/{method}", content);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
