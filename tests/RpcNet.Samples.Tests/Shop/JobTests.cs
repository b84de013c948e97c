using System.Net;
using System.Net.Http.Json;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.EntityFrameworkCore;
using RpcNet.Testing;
using Shop.Contracts;
using Shop.Inventory;
using Shop.Jobs;
using Shop.Orders;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The shop's jobs in one process, with Quartz on SQLite.</summary>
[Tier(Tier.CI)]
public sealed class JobTests : IAsyncLifetime
{
    private readonly Databases _databases = new();
    private readonly WebApplicationFactory<Program> _factory = new();
    private readonly Guid _id = Guid.NewGuid();
    private RpcTestHost _inventory = null!;
    private RpcTestHost _orders = null!;
    private WebApplicationFactory<Program> _web = null!;
    private HttpClient _ada = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var settings = _databases.Settings;
        settings["Jobs:WrappingTime"] = "0";
        _inventory = await RpcTestHost.StartAsync(InventoryWorker.Configure, new() { Settings = settings });
        _orders = await RpcTestHost.StartAsync(OrdersWorker.Configure, new() { Settings = settings, Join = _inventory });
        _web = _factory.WithWebHostBuilder(web => web
            .UseSetting("ConnectionStrings:Jobs", _databases.Jobs)
            .UseSetting("Jobs:Retries", "1")
            .ConfigureServices(_orders.Join));
        _ada = await Customers.SignInAsync(_web.CreateClient());
    }

    [Fact]
    public async Task Request_RepeatedBeforeAndAfterTheJobEnds_OrdersOnce()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Gifts.OrderAsync(_ada, _id)));
        var done = await Gifts.WaitForEndAsync(_ada, _id);
        using var different = await _ada.PutAsJsonAsync($"/gifts/{_id}", new NewOrder("tea", 2), Token);

        Assert.All(answers, answer => Assert.Equal(done.OrderId, answer.OrderId));
        Assert.Equal(done, await Gifts.OrderAsync(_ada, _id));
        Assert.Equal(HttpStatusCode.Conflict, different.StatusCode);
        await Gifts.AssertDoneOnceAsync(_ada, _id, _databases);
    }

    [Fact]
    public async Task Job_OfAnotherCustomer_CannotBeSeenOrRun()
    {
        var gift = await Gifts.OrderAsync(_ada, _id);
        using var other = _web.CreateClient();
        using var put = await other.PutAsJsonAsync($"/gifts/{_id}", gift.Order, Token);
        using var get = await other.GetAsync($"/gifts/{_id}", Token);
        using var list = await other.GetAsync("/gifts", Token);
        Assert.All([put, get, list], static response => Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode));

        foreach (var name in new[] { "Bob", "ada", "%" })
        {
            await Customers.SignInAsync(other, name);
            using var read = await other.GetAsync($"/gifts/{_id}", Token);
            using var run = await other.PostAsJsonAsync("/shop.v1.Gifts/Wrap", new { gift.OrderId, gift.Order }, Token);
            Assert.All([read, run], static response => Assert.Equal(HttpStatusCode.NotFound, response.StatusCode));

            await Gifts.OrderAsync(other, _id);
            var own = await Gifts.WaitForEndAsync(other, _id);
            Assert.Equal(own, Assert.Single((await other.GetFromJsonAsync<Gift[]>("/gifts", Token))!));
            Assert.Equal(name, (await other.GetFromJsonAsync<Order>($"/orders/{own.OrderId}", Token))!.Customer);
        }
    }

    [Theory]
    [InlineData("teapot", "Only 3 of 'teapot' in stock.")]
    [InlineData("coffee", "There's no product 'coffee'.")]
    public async Task Job_ThatAWorkerRefuses_EndsWithTheReason(string product, string reason)
    {
        await Gifts.OrderAsync(_ada, _id, product, quantity: 4);

        var gift = await Gifts.WaitForEndAsync(_ada, _id);

        Assert.Equal((GiftState.Refused, reason), (gift.State, gift.Error));
    }

    [Fact]
    public async Task Job_ThatAlwaysFails_IsAbandoned()
    {
        await using var orders = _databases.OpenOrders();
        await orders.Database.ExecuteSqlRawAsync("DROP TABLE Orders", Token);

        await Gifts.OrderAsync(_ada, _id);

        Assert.Equal(GiftState.Abandoned, (await Gifts.WaitForEndAsync(_ada, _id)).State);
    }

    [Fact]
    public async Task Request_WithAMistake_StoresNoJob()
    {
        foreach (var order in new NewOrder[] { new("tea", 0), new("tea", 101), new("", 1), new(null!, 1) })
        {
            using var response = await _ada.PutAsJsonAsync($"/gifts/{_id}", order, Token);
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        }

        Assert.Equal("[]", await _ada.GetStringAsync("/gifts", Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _factory.DisposeAsync();
        await _orders.DisposeAsync();
        await _inventory.DisposeAsync();
        _databases.Dispose();
    }
}
