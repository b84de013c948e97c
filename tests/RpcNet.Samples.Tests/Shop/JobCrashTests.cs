using Microsoft.Data.Sqlite;
using RpcNet.Cluster.Tests.Coordination.Stores;
using Shop.Jobs;

namespace RpcNet.Samples.Tests.Shop;

/// <summary>A job outlives the real processes that run it.</summary>
[Tier(Tier.CI)]
public sealed class JobCrashTests(ITestOutputHelper output, PostgreSqlServer postgres)
    : IClassFixture<PostgreSqlServer>, IDisposable
{
    private const string Wrapping = "] Wrapping";

    private readonly ShopDeployment _shop = new(output);
    private readonly Guid _id = Guid.NewGuid();
    private string[] _store = [];

    [Theory]
    [InlineData("Sqlite", true)]
    [TierData(Tier.Nightly, "Sqlite", false)]
    [TierData(Tier.Nightly, "PostgreSql", true)]
    [TierData(Tier.Nightly, "PostgreSql", false)]
    public async Task Job_LosesItsFrontEndAndThenItsWorker_IsDoneOnce(string store, bool kill)
    {
        await UseStoreAsync(store);
        var worker = await StartEndlessJobAsync();

        await EndAsync(_shop.FrontEnd, kill);
        using var http = await StartFrontEndAsync();
        await worker.ExpectAsync(Wrapping, count: 2);
        await EndAsync(worker, kill);
        await StartQuickWorkerAsync();

        await Gifts.AssertDoneOnceAsync(http, _id, _shop.Databases);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Job_LosesItsFrontEndAfterItsEffect_IsDoneOnce()
    {
        var endless = await StartEndlessJobAsync();
        var quick = await StartQuickWorkerAsync();
        using (var jobs = new SqliteConnection(_shop.Databases.Jobs))
        {
            // The write lock keeps Quartz from recording the job's end.
            jobs.Open();
            using var writeLock = jobs.BeginTransaction();
            await endless.KillAsync();
            await quick.ExpectAsync("Wrapped");
            await _shop.FrontEnd.KillAsync();
        }

        using var http = await StartFrontEndAsync();

        await quick.ExpectAsync(Wrapping, count: 2);
        await Gifts.AssertDoneOnceAsync(http, _id, _shop.Databases);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Job_LosesSeveralFrontEndsBeforeAnyWorkerStarts_IsDoneOnce()
    {
        using var first = await StartFrontEndAsync();
        await Gifts.OrderAsync(first, _id);
        await _shop.FrontEnd.KillAsync();
        foreach (var kill in new[] { true, true, false, false, true })
        {
            using var next = await StartFrontEndAsync();
            await _shop.FrontEnd.ExpectAsync("Starting attempt");
            await EndAsync(_shop.FrontEnd, kill);
        }

        using var http = await StartFrontEndAsync();
        await Task.WhenAll(StartQuickWorkerAsync(), StartInventoryAsync());

        await Gifts.AssertDoneOnceAsync(http, _id, _shop.Databases);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Job_MissesARetryWhileNoFrontEndRuns_IsDoneOnce()
    {
        using var first = await StartFrontEndAsync();
        await StartQuickWorkerAsync();
        await Gifts.OrderAsync(first, _id);
        await _shop.FrontEnd.ExpectAsync(" ERR ");
        await _shop.FrontEnd.StopAsync();
        using (var jobs = new SqliteConnection(_shop.Databases.Jobs))
        {
            // This stands for a day without a front end. Quartz has separate rules for triggers that are very late.
            jobs.Open();
            using var command = jobs.CreateCommand();
            command.CommandText = "UPDATE QRTZ_TRIGGERS SET NEXT_FIRE_TIME = NEXT_FIRE_TIME - $day, START_TIME = START_TIME - $day";
            command.Parameters.AddWithValue("$day", TimeSpan.TicksPerDay);
            Assert.Equal(1, command.ExecuteNonQuery());
        }

        using var http = await StartFrontEndAsync();
        await StartInventoryAsync();

        await Gifts.AssertDoneOnceAsync(http, _id, _shop.Databases);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task RecoveredJob_KeepsFailing_IsRetriedAndThenAbandoned()
    {
        using var first = await StartFrontEndAsync();
        await Gifts.OrderAsync(first, _id);
        await _shop.FrontEnd.ExpectAsync("Starting attempt");
        await _shop.FrontEnd.KillAsync();

        using var http = await StartFrontEndAsync("--Jobs:Retries=2");
        await StartQuickWorkerAsync();

        Assert.Equal(GiftState.Abandoned, (await Gifts.WaitForEndAsync(http, _id)).State);
        await _shop.FrontEnd.ExpectAsync("Starting attempt 3");
    }

    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Job_OnPostgreSql_MovesToTheOtherFrontEnd(bool kill)
    {
        await UseStoreAsync("PostgreSql");
        var worker = await StartEndlessJobAsync();
        var first = _shop.FrontEnd;
        using var http = await StartFrontEndAsync("--RpcNet:Listen:Address=127.0.0.1:0");
        await Gifts.OrderAsync(http, _id);
        await _shop.FrontEnd.ExpectAsync("Joined the cluster");
        await StartQuickWorkerAsync();
        Assert.DoesNotContain("Starting attempt", string.Concat(_shop.FrontEnd.Lines));

        await EndAsync(first, kill);
        await worker.KillAsync();

        await Gifts.AssertDoneOnceAsync(http, _id, _shop.Databases);
        Assert.False(File.Exists(Path.Combine(_shop.Databases.Folder, "jobs.db")));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Requests_SentToTwoFrontEndsAtOnce_StoreOneJobEach()
    {
        await UseStoreAsync("PostgreSql");
        var clients = await Task.WhenAll(StartFrontEndAsync(), StartFrontEndAsync("--RpcNet:Listen:Address=127.0.0.1:0"));
        using var first = clients[0];
        using var second = clients[1];
        for (var round = 0; round < 20; round++)
        {
            var id = Guid.NewGuid();
            var answers = await Task.WhenAll(Gifts.OrderAsync(first, id), Gifts.OrderAsync(second, id));
            Assert.Equal(answers[0], answers[1]);
        }
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Job_FindsAllSlotsInUse_RunsOnTheNextWorker()
    {
        using var http = await StartFrontEndAsync();
        var workers = await Task.WhenAll(StartEndlessWorkerAsync(), StartInventoryAsync());
        await Gifts.OrderAsync(http, Guid.NewGuid());
        await Gifts.OrderAsync(http, Guid.NewGuid());
        await workers[0].ExpectAsync(Wrapping, count: 2);
        await Gifts.OrderAsync(http, _id);
        await _shop.FrontEnd.ExpectAsync("Starting attempt", count: 3);

        await StartQuickWorkerAsync();

        Assert.Equal(GiftState.Done, (await Gifts.WaitForEndAsync(http, _id)).State);
    }

    public void Dispose() => _shop.Dispose();

    private static Task EndAsync(ShopProcess process, bool kill) => kill ? process.KillAsync() : process.StopAsync();

    private async Task UseStoreAsync(string store)
    {
        if (store == "PostgreSql")
        {
            var connection = PostgreSqlServer.ConnectTo(postgres.Address, await postgres.CreateDatabaseAsync());
            _store = ["--Jobs:Store=PostgreSql", $"--ConnectionStrings:Jobs={connection}"];
        }
    }

    /// <summary>Returns a worker that has reserved the tea, and wraps it for longer than any test runs.</summary>
    private async Task<ShopProcess> StartEndlessJobAsync()
    {
        using var http = await StartFrontEndAsync();
        var workers = await Task.WhenAll(StartEndlessWorkerAsync(), StartInventoryAsync());
        await Gifts.OrderAsync(http, _id);
        await workers[0].ExpectAsync(Wrapping, count: 1);
        return workers[0];
    }

    private Task<HttpClient> StartFrontEndAsync(params string[] settings) =>
        _shop.StartFrontEndAsync("Auto", workers: 0, [.. _store, .. settings]);

    private Task<ShopProcess> StartEndlessWorkerAsync() =>
        _shop.StartWorkerAsync("Auto", "orders", "--Jobs:WrappingTime=01:00:00");

    private Task<ShopProcess> StartQuickWorkerAsync() => _shop.StartWorkerAsync("Auto", "orders", "--Jobs:WrappingTime=0");

    private Task<ShopProcess> StartInventoryAsync() => _shop.StartWorkerAsync("Auto", "inventory");
}
