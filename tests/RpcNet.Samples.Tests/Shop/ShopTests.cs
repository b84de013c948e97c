using System.Net;
using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using RpcNet.Testing;
using Shop.Contracts;
using Shop.Inventory;
using Shop.Orders;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The front end and its workers in one process, without sockets.</summary>
[Tier(Tier.CI)]
public sealed class ShopTests : IAsyncLifetime
{
    private readonly Databases _databases = new();
    private readonly WebApplicationFactory<Program> _factory = new();
    private RpcTestHost _inventory = null!;
    private RpcTestHost _orders = null!;
    private WebApplicationFactory<Program> _web = null!;
    private HttpClient _http = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _inventory = await RpcTestHost.StartAsync(
            InventoryWorker.Configure, new() { Settings = _databases.Settings, ConfigureServices = TestCustomer.Accept });
        _orders = await RpcTestHost.StartAsync(OrdersWorker.Configure, new() { Settings = _databases.Settings, Join = _inventory });
        _web = _factory.WithWebHostBuilder(
            web => web.UseSetting("ConnectionStrings:Jobs", _databases.Jobs).ConfigureServices(_orders.Join));
        _http = await Customers.SignInAsync(_web.CreateClient());
    }

    [Fact]
    public async Task Order_InStock_IsStoredAndReserved()
    {
        using var response = await _http.PostAsJsonAsync("/orders", new NewOrder("teapot", 2), Token);

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal("Ada", (await _http.GetFromJsonAsync<Order>(response.Headers.Location, Token))?.Customer);
        Assert.Equal(1, await CountTeapotsAsync());
    }

    [Theory]
    [InlineData("teapot", 4, HttpStatusCode.Conflict)]
    [InlineData("coffee", 1, HttpStatusCode.NotFound)]
    [InlineData("teapot", -1, HttpStatusCode.BadRequest)]
    [InlineData(null, 1, HttpStatusCode.BadRequest)]
    public async Task Order_WithAMistake_IsRefused(string? product, int quantity, HttpStatusCode status)
    {
        using var response = await _http.PostAsJsonAsync("/orders", new { product, quantity }, Token);

        Assert.Equal(status, response.StatusCode);
        Assert.Equal(3, await CountTeapotsAsync());
    }

    [Theory]
    [InlineData(4, """ "error":"OutOfStock","data":{"product":"teapot","available":3} """)]
    [InlineData(-2, """ "errors":{"order.Quantity":["The field Quantity must be between 1 and 100."]} """)]
    public async Task RefusedOrder_HasProblemDetails(int quantity, string json)
    {
        using var response = await _http.PostAsJsonAsync("/orders", new NewOrder("teapot", quantity), Token);

        Assert.Contains(json.Trim(), await response.Content.ReadAsStringAsync(Token));
    }

    [Fact]
    public async Task Orders_WithoutTheirCustomer_CannotBePlacedOrRead()
    {
        var order = new NewOrder("teapot", 1);
        using var other = _web.CreateClient();
        using var anonymous = await other.PostAsJsonAsync("/orders", order, Token);
        using var mapped = await other.PostAsJsonAsync("/shop.v1.Orders/Place", new { order }, Token);
        using var placed = await _http.PostAsJsonAsync("/orders", order, Token);
        using var read = await (await Customers.SignInAsync(other, "Bob")).GetAsync(placed.Headers.Location, Token);
        var byCertificate = await Assert.ThrowsAsync<RpcFaultException>(
            () => _inventory.CreateClient<IInventory>().ReserveAsync(new Reservation(Guid.NewGuid(), "teapot", 1), Token));

        Assert.Equal([401, 401, 404], [(int)anonymous.StatusCode, (int)mapped.StatusCode, (int)read.StatusCode]);
        Assert.Equal(RpcStatusCode.Unauthenticated, byCertificate.Status);
        Assert.Equal(2, await CountTeapotsAsync());
    }

    [Fact]
    public async Task Contracts_AreServedAsJson_ButNotReservations()
    {
        using var placed = await _http.PostAsJsonAsync("/shop.v1.Orders/Place", new { order = new NewOrder("teapot", 1) }, Token);
        using var reserved = await _http.PostAsJsonAsync("/shop.v1.Inventory/Reserve", new { reservation = new Reservation(Guid.NewGuid(), "teapot", 1) }, Token);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.NotFound, 2), (placed.StatusCode, reserved.StatusCode, await CountTeapotsAsync()));
    }

    [Fact]
    public async Task Reservation_SentTwice_CountsOnce()
    {
        var reservation = new Reservation(Guid.NewGuid(), "teapot", 1);
        await _inventory.CreateClient<IInventory>(TestCustomer.Ada).ReserveAsync(reservation, Token);
        await _inventory.CreateClient<IInventory>(TestCustomer.Ada).ReserveAsync(reservation, Token);

        Assert.Equal(2, await CountTeapotsAsync());
    }

    [Fact]
    public async Task Reservation_RepeatedAfterACrashBehindItsCommit_UpdatesTheCache()
    {
        var reservation = new Reservation(Guid.NewGuid(), "teapot", 1);
        Assert.Equal(3, await CountTeapotsAsync());
        await using var database = _databases.OpenInventory();
        database.Reservations.Add(reservation);
        database.Products.Update(new Product("teapot", 2));
        await database.SaveChangesAsync(Token);

        await _inventory.CreateClient<IInventory>(TestCustomer.Ada).ReserveAsync(reservation, Token);

        Assert.Equal(2, await CountTeapotsAsync());
    }

    [Fact]
    public async Task OnlyOrderWorker_Replaced_TheNextOrderSucceeds()
    {
        await using var next = await RpcTestHost.StartAsync(OrdersWorker.Configure, new() { Settings = _databases.Settings, Join = _inventory }, Token);
        await _orders.StopAsync(Token);

        using var response = await _http.PostAsJsonAsync("/orders", new NewOrder("tea", 1), Token);

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _factory.DisposeAsync();
        await _orders.DisposeAsync();
        await _inventory.DisposeAsync();
        _databases.Dispose();
    }

    private async Task<int> CountTeapotsAsync() =>
        (await _http.GetFromJsonAsync<Product[]>("/products", Token))!.Single(product => product.Name == "teapot").Stock;
}
