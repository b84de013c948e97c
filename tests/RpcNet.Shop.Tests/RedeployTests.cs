using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using Shop.Contracts;

namespace RpcNet.Shop.Tests;

/// <summary>The shop as real processes.</summary>
public sealed class RedeployTests(ITestOutputHelper output) : IDisposable
{
    private const string Handled = @"\d+ x tea";

    private static readonly string[] Roles = ["orders", "inventory"];

    private readonly Databases _databases = new();
    private readonly List<ShopProcess> _processes = [];
    private readonly string _seed = FindFreeAddress();

    [Fact]
    public async Task OneCommand_StartsAndStopsAllRoles()
    {
        using var http = await StartFrontEndAsync("Auto", workers: 1);

        using var response = await http.PostAsJsonAsync("/orders", new NewOrder("Ada", "tea", 1), TestContext.Current.CancellationToken);
        await _processes[0].StopAsync();

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal(3, _processes[0].Lines.Count(static line => line.Contains("shutting down...", StringComparison.Ordinal)));
        AssertNoErrors();
    }

    [Fact]
    public Task EveryWorker_ReplacedOnce_LosesNoOrder() => RedeployAsync("Auto", workersPerRole: 1, rounds: 1);

    [Theory]
    [InlineData("Quic")]
    [InlineData("Tcp")]
    public Task EveryWorker_ReplacedTenTimes_LosesNoOrder(string protocol)
    {
        Assert.SkipUnless(Environment.GetEnvironmentVariable("RPCNET_TESTS") == "all", "set RPCNET_TESTS=all for the slow tier");
        Assert.SkipUnless(protocol == "Tcp" || Ngtcp2Transport.IsSupported || SystemNetQuicTransport.IsSupported, "No QUIC engine can be loaded on this machine.");
        return RedeployAsync(protocol == "Tcp" ? "Tcp" : Ngtcp2Transport.IsSupported ? "Ngtcp2" : "SystemNetQuic", workersPerRole: 2, rounds: 10);
    }

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            output.WriteLine(string.Join('\n', _processes.SelectMany(static p => p.Lines.Where(static line => !Regex.IsMatch(line, Handled)).Take(1000))));
        }

        _databases.Dispose();
    }

    private static string FindFreeAddress()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket.LocalEndPoint!.ToString()!;
    }

    private async Task RedeployAsync(string engine, int workersPerRole, int rounds)
    {
        using var http = await StartFrontEndAsync(engine, workers: 0);
        var roles = Roles.SelectMany(role => Enumerable.Repeat(role, workersPerRole)).ToArray();
        var workers = await Task.WhenAll(roles.Select(role => StartWorkerAsync(engine, role)));
        var customers = new Customers(http);
        await using (customers)
        {
            for (var round = 0; round < rounds; round++)
            {
                foreach (var (index, role) in roles.Index())
                {
                    // A deployment either starts the new process first, or stops the old one first.
                    var old = workers[index];
                    await old.ExpectAsync(Handled);
                    var next = round % 2 == 0 ? await StartWorkerAsync(engine, role) : null;
                    await old.StopAsync();
                    workers[index] = next ?? await StartWorkerAsync(engine, role);
                    Assert.Empty(customers.Failures);
                }
            }

            await Task.WhenAll(workers.Select(static worker => worker.ExpectAsync(Handled)));
        }

        Assert.Empty(customers.Failures);
        await using var orders = _databases.OpenOrders();
        await using var inventory = _databases.OpenInventory();
        var stored = orders.Orders.ToList();
        Assert.Equal(customers.Served.Order(), stored.Select(static order => order.Customer).Order());
        Assert.Equal(stored.Select(static order => order.Id).Order(), inventory.Reservations.AsEnumerable().Select(static r => r.OrderId).Order());
        Assert.Equal(1_000_000 - stored.Count, inventory.Products.Single(static product => product.Name == "tea").Stock);
        AssertNoErrors();
        output.WriteLine($"{engine}: {stored.Count} orders during {rounds * workers.Length} replacements");
    }

    private void AssertNoErrors() => Assert.DoesNotContain(_processes.SelectMany(static p => p.Lines), static line => Regex.IsMatch(line, @" (ERR|FTL) \["));

    private async Task<HttpClient> StartFrontEndAsync(string engine, int workers)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no SIGTERM.");
        var web = Start(engine, "--Urls=http://127.0.0.1:0", $"--RpcNet:Listen:Address={_seed}", $"--Workers={workers}");
        return new HttpClient { BaseAddress = new Uri((await web.ExpectAsync(@"http://127\.0\.0\.1:\d+")).Value) };
    }

    /// <summary>Waits for what a readiness probe checks.</summary>
    private async Task<ShopProcess> StartWorkerAsync(string engine, string role)
    {
        var worker = Start(engine, $"--Role={role}");
        await worker.ExpectAsync("Application started");
        await worker.ExpectAsync("Joined the cluster");
        return worker;
    }

    private ShopProcess Start(string engine, params string[] arguments)
    {
        var process = new ShopProcess(_databases, engine, [$"--RpcNet:Cluster:Seeds:0={_seed}", .. arguments]);
        _processes.Add(process);
        return process;
    }
}
