namespace RpcNet.Habits.Topics;

internal static class Cancellation
{
    /// <summary>Long enough for a call to reach its handler on a busy machine.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(8);

    [Habit("Cancelled, stopped")]
    public static async Task<string> CancellationCrossesTwoServers(Stage stage)
    {
        var gate = new Gate();
        var backend = await stage.ConnectAsync(
            new ServerPlan { Ask = (_, call) => gate.PassAsync(call.CancellationToken) });
        var shop = await stage.ConnectAsync(
            new ServerPlan { Ask = (_, call) => backend.AskAsync("", call.CancellationToken) });
        return $"{await CancelAtAsync(gate, shop)}, {await gate.Cancelled}";
    }

    [Habit("Cancelled, run 1")]
    public static async Task<string> CancelledTokenSendsNothing(Stage stage)
    {
        var runs = 0;
        var shop = await stage.ConnectAsync(new ServerPlan { Ask = async (_, _) => $"run {++runs}" });
        var cancelled = await shop.AskAsync("", new CancellationToken(canceled: true)).OutcomeAsync();
        return $"{cancelled}, {await shop.AskAsync()}";
    }

    [Habit("Cancelled, stopped")]
    public static async Task<string> CancellationReachesTokenProvider(Stage stage)
    {
        var gate = new Gate();
        var server = await stage.ServeAsync(new());
        var client = new ClientPlan { Token = async (_, token) => await gate.PassAsync(token) };
        var host = await stage.StartAsync(services => stage.AddClient(services, server, client));
        return $"{await CancelAtAsync(gate, host.Services.GetRequiredService<IShop>())}, {await gate.Cancelled}";
    }

    [Habit("Cancelled; scope open, refunded")]
    public static async Task<string> HandlerCleansUpAfterCancellation(Stage stage)
    {
        var gate = new Gate();
        var cleanup = new Signal();
        var shop = await ConnectToRefundingShopAsync(stage, gate, cleanup);
        return $"{await CancelAtAsync(gate, shop)}; {await cleanup.Task}";
    }

    [Habit("DeadlineExceeded; scope open, refunded")]
    public static async Task<string> HandlerCleansUpAfterDeadline(Stage stage)
    {
        var cleanup = new Signal();
        var shop = await ConnectToRefundingShopAsync(stage, new Gate(), cleanup);
        return $"{await stage.WithTimeout(shop, Deadline).AskAsync().OutcomeAsync()}; {await cleanup.Task}";
    }

    [Habit("DeadlineExceeded, stopped")]
    public static async Task<string> DeadlineEndsStream(Stage stage)
    {
        var gate = new Gate();
        var shop = await stage.ConnectAsync(new ServerPlan { Watch = call => gate.Stream(call.CancellationToken) });
        var outcome = await stage.WithTimeout(shop, Deadline).WatchAsync().JoinAsync().OutcomeAsync();
        return $"{outcome}, {await gate.Cancelled}";
    }

    /// <summary>The caller passes on what's left of its own time, which is less than nothing.</summary>
    [Habit("DeadlineExceeded")]
    public static async Task<string> SpentTimeoutExceedsDeadline(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan());
        return await stage.WithTimeout(shop, TimeSpan.FromSeconds(-1)).AskAsync().OutcomeAsync();
    }

    [Habit("a server error")]
    public static async Task<string> TimeoutInsideHandlerIsNoCancellation(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan
        {
            Ask = (_, _) => Task.FromCanceled<string>(new CancellationToken(canceled: true)),
        });
        var outcome = await shop.AskAsync().OutcomeAsync();
        return outcome is "Unknown" or "Internal" ? "a server error" : outcome;
    }

    /// <summary>When its token is cancelled and its deadline has passed, the handler calls a backend without that token.</summary>
    private static async Task<IShop> ConnectToRefundingShopAsync(Stage stage, Gate gate, Signal cleanup)
    {
        var backend = await stage.ConnectAsync(new ServerPlan());
        return await stage.ConnectAsync(new ServerPlan
        {
            Services = services => services.AddScoped<Resource>(),
            Ask = async (_, call) =>
            {
                var resource = call.Get<Resource>();
                try
                {
                    return await gate.PassAsync(call.CancellationToken);
                }
                finally
                {
                    // The server's deadline is later than the caller's, by the time that the request took to arrive.
                    while (call.RemainingTime > TimeSpan.Zero)
                    {
                        await Task.Delay(1);
                    }

                    var refund = await backend.AskAsync("refunded").OutcomeAsync();
                    cleanup.Set($"scope {resource.State}, {refund}");
                }
            },
        });
    }

    private static async Task<string> CancelAtAsync(Gate gate, IShop shop)
    {
        using var source = new CancellationTokenSource();
        var call = shop.AskAsync("", source.Token);
        await gate.Reached;
        await source.CancelAsync();
        return await call.OutcomeAsync();
    }
}
