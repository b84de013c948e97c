using System.Net;
using System.Net.Http.Json;
using Shop.Contracts;
using Shop.Jobs;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>Starts the shop's jobs over HTTP, and checks their effects.</summary>
internal static class Gifts
{
    /// <summary>Far more than the retries and the failure detection of any test need.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public static async Task<Gift> OrderAsync(HttpClient http, Guid id, string product = "tea", int quantity = 1)
    {
        using var response = await http.PutAsJsonAsync($"/gifts/{id}", new NewOrder(product, quantity));
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        return (await response.Content.ReadFromJsonAsync<Gift>())!;
    }

    public static async Task<Gift> WaitForEndAsync(HttpClient http, Guid id)
    {
        Gift gift = null!;
        await Eventually.NothingMissing(FindMissingAsync, Limit);
        return gift;

        async Task<string?> FindMissingAsync()
        {
            gift = (await http.GetFromJsonAsync<Gift>($"/gifts/{id}"))!;
            return gift.State == GiftState.Pending ? "the end of the job" : null;
        }
    }

    /// <summary>Waits for Ada's job, which must have ordered one tea, and nothing else.</summary>
    public static async Task AssertDoneOnceAsync(HttpClient http, Guid id, Databases databases)
    {
        var gift = await WaitForEndAsync(http, id);
        await using var orders = databases.OpenOrders();
        await using var inventory = databases.OpenInventory();
        Assert.Equal(GiftState.Done, gift.State);
        Assert.Equal(new Order(gift.OrderId, "Ada", "tea", 1), Assert.Single(orders.Orders.ToList()));
        Assert.Equal(999_999, inventory.Products.Single(static product => product.Name == "tea").Stock);
    }
}
