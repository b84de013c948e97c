using System.Net;
using System.Net.Http.Json;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using Shop.Contracts;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>The shop as real processes.</summary>
[Tier(Tier.CI)]
public sealed class RedeployTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Roles = ["orders", "inventory"];

    private readonly ShopDeployment _shop = new(output);

    [Fact]
    public async Task OneCommand_StartsAndStopsAllRoles()
    {
        using var http = await _shop.StartFrontEndAsync("Auto", workers: 1);

        using var response = await http.PostAsJsonAsync("/orders", new NewOrder("tea", 1), TestContext.Current.CancellationToken);
        await _shop.FrontEnd.StopAsync();

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal(3, _shop.FrontEnd.Lines.Count(static line => line.Contains("shutting down...", StringComparison.Ordinal)));
        _shop.AssertNoErrors();
    }

    [Fact]
    public Task EveryWorker_ReplacedOnce_LosesNoOrder() => RedeployAsync("Auto", workersPerRole: 1, rounds: 1);

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData("Quic")]
    [InlineData("Tcp")]
    public Task EveryWorker_ReplacedTenTimes_LosesNoOrder(string protocol)
    {
        Assert.SkipUnless(protocol == "Tcp" || Ngtcp2Transport.IsSupported || SystemNetQuicTransport.IsSupported, "No QUIC engine can be loaded on this machine.");
        return RedeployAsync(protocol == "Tcp" ? "Tcp" : Ngtcp2Transport.IsSupported ? "Ngtcp2" : "SystemNetQuic", workersPerRole: 2, rounds: 10);
    }

    public void Dispose() => _shop.Dispose();

    private async Task RedeployAsync(string engine, int workersPerRole, int rounds)
    {
        using var http = await _shop.StartFrontEndAsync(engine, workers: 0);
        var roles = Roles.SelectMany(role => Enumerable.Repeat(role, workersPerRole)).ToArray();
        var workers = await Task.WhenAll(roles.Select(role => _shop.StartWorkerAsync(engine, role)));
        var customers = new Customers(http);
        await using (customers)
        {
            for (var round = 0; round < rounds; round++)
            {
                foreach (var (index, role) in roles.Index())
                {
                    // A deployment either starts the new process first, or stops the old one first.
                    var old = workers[index];
                    await old.ExpectAsync(ShopDeployment.Handled);
                    var next = round % 2 == 0 ? await _shop.StartWorkerAsync(engine, role) : null;
                    await old.StopAsync();
                    workers[index] = next ?? await _shop.StartWorkerAsync(engine, role);
                    Assert.Empty(customers.Failures);
                }
            }

            await Task.WhenAll(workers.Select(static worker => worker.ExpectAsync(ShopDeployment.Handled)));
        }

        Assert.Empty(customers.Failures);
        await using var orders = _shop.Databases.OpenOrders();
        await using var inventory = _shop.Databases.OpenInventory();
        var stored = orders.Orders.ToList();
        Assert.Equal(customers.Served.Order(), stored.Select(static order => order.Id).Order());
        Assert.Equal(stored.Select(static order => order.Id).Order(), inventory.Reservations.AsEnumerable().Select(static r => r.OrderId).Order());
        Assert.Equal(1_000_000 - stored.Count, inventory.Products.Single(static product => product.Name == "tea").Stock);
        _shop.AssertNoErrors();
        output.WriteLine($"{engine}: {stored.Count} orders during {rounds * workers.Length} replacements");
    }
}
