using System.Text.Json;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

public sealed class OpenApiTests
{
    [Fact(Timeout = 90_000)]
    public async Task Contract_InSeveralGroups_HasUniqueOperationIds_EachTime()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddOpenApi(),
            MapFront = static app =>
            {
                app.MapGroup("public").MapRpcService<IContract>(static m => m.Name == "Ask");
                app.MapGroup("staff").MapRpcService<IContract>(static m => m.Name == "Ask");
                app.MapOpenApi();
            },
        }.StartAsync();

        for (var i = 0; i < 2; i++)
        {
            var paths = JsonElement.Parse(await deployment.Front.Http.GetStringAsync("/openapi/v1.json")).GetProperty("paths");
            var ids = paths.EnumerateObject().Select(static p => p.Value.GetProperty("post").GetProperty("operationId").GetString());
            Assert.Equal(["doors.v1.Contract.Ask", "doors.v1.Contract.Ask_2"], ids);
        }
    }
}
