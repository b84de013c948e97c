using Shop.Contracts;
using Shop.Jobs;

namespace Shop.Web;

internal static class FrontEnd
{
    public static void Configure(WebApplicationBuilder builder)
    {
        builder.Services.AddRpcNet().AddCluster(cluster => cluster.Tags["role"] = "web");
        builder.Services.AddRpcClient<IOrders>("cluster:role=orders").ForwardUser();
        builder.Services.AddRpcClient<IInventory>("cluster:role=inventory");
        JobScheduler.Configure(builder);
        builder.Services.AddAuthentication().AddCookie();
        builder.Services.AddAuthorization();
        builder.Services.AddValidation();
        builder.Services.AddHealthChecks().AddRpcNet();
        builder.Services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = false);
        builder.Services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.RespectNullableAnnotations = true;
            json.SerializerOptions.RespectRequiredConstructorParameters = true;
        });
    }

    public static void Map(WebApplication app)
    {
        app.UseRpcProblemDetails();
        app.MapHealthChecks("/healthz");
        app.UseDefaultFiles().UseStaticFiles();
        DemoSignIn.Map(app);
        GiftEndpoints.Map(app);
        app.MapRpcService<IOrders>();
        app.MapRpcService<IInventory>(method => method.Name == "List");
        app.MapGet("/products", (IInventory inventory, CancellationToken token) => inventory.ListAsync(token).ToListAsync(token));
        app.MapGet("/orders/{id}", (Guid id, IOrders orders, CancellationToken token) => orders.GetAsync(id, token));

        // The worker validates this order.
        app.MapPost("/orders", async (NewOrder order, IOrders orders, CancellationToken token) =>
        {
            var placed = await orders.PlaceAsync(order, token);
            return Results.Created($"/orders/{placed.Id}", placed);
        }).DisableValidation();
    }
}
