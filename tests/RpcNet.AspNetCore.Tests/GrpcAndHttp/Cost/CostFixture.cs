using AspNetCore.Tests.GrpcAndHttp.Conversion;

namespace AspNetCore.Tests.GrpcAndHttp.Cost;

public sealed class CostFixture : IAsyncLifetime
{
    internal Deployment Deployment { get; } = new()
    {
        Serve = static rpc => rpc.AddValidation().AddService<ICost, CostService>().AddGrpcService<GrpcTables>(),
        MapWorker = static app => app.MapRpcService<ICost>(),
        MapFront = static _ => { },
    };

    public async ValueTask InitializeAsync() => await Deployment.StartAsync();

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();

    public Task<(int Status, string Body)> PostAsync(string method, string value) =>
        ShelfFixture.PostAsync(Deployment.Worker, method, $"{{\"value\":{value}}}", "doors.v1.Cost");
}
