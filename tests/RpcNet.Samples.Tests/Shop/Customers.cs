using System.Collections.Concurrent;
using System.Net.Http.Json;
using Shop.Contracts;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>Places orders without a pause until it's disposed. Never repeats a request.</summary>
internal sealed class Customers : IAsyncDisposable
{
    private const int AtOnce = 8;

    private readonly HttpClient _http;
    private readonly Task _ordering;
    private volatile bool _isDone;

    public Customers(HttpClient http)
    {
        _http = http;
        _ordering = Task.WhenAll(Enumerable.Range(0, AtOnce).Select(id => Task.Run(() => OrderAsync(id))));
    }

    public ConcurrentQueue<Guid> Served { get; } = new();

    public ConcurrentQueue<string> Failures { get; } = new();

    public static async Task<HttpClient> SignInAsync(HttpClient http, string name = "Ada")
    {
        using var response = await http.PostAsJsonAsync("/sign-in", new { name });
        response.EnsureSuccessStatusCode();
        return http;
    }

    public async ValueTask DisposeAsync()
    {
        _isDone = true;
        await _ordering;
    }

    private async Task OrderAsync(int id)
    {
        for (var number = 0; !_isDone; number++)
        {
            var name = $"customer-{id}-{number}";
            using var response = await _http.PostAsJsonAsync("/orders", new NewOrder("tea", 1));
            if (response.IsSuccessStatusCode)
            {
                Served.Enqueue((await response.Content.ReadFromJsonAsync<Order>())!.Id);
            }
            else
            {
                Failures.Enqueue($"{name}: {await response.Content.ReadAsStringAsync()}");
            }
        }
    }
}
