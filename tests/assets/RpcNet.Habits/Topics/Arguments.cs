using System.Collections.Concurrent;

namespace RpcNet.Habits.Topics;

internal static class Arguments
{
    [Habit("1 booked")]
    public static async Task<string> FilterKeysOrderThatIsSentAgain(Stage stage)
    {
        var booked = new ConcurrentDictionary<string, Order>();
        var gate = new Gate();
        var server = await stage.ServeAsync(new()
        {
            Place = (order, _) =>
            {
                booked[order.Key!] = order;
                return gate.PassAsync();
            },
        });
        var shop = await stage.ConnectAsync(server, AddKeyAsync);
        var order = new Order();
        using var timeout = new CancellationTokenSource();
        var first = shop.PlaceAsync(order, timeout.Token).OutcomeAsync();
        await gate.Reached;
        await timeout.CancelAsync();
        await first;
        gate.Open();
        await shop.PlaceAsync(order);
        return $"{booked.Count} booked";
    }

    [Habit("same object")]
    public static async Task<string> FilterGetsSameReference(Stage stage)
    {
        object? seen = null;
        var shop = await stage.ConnectAsync(new ServerPlan(), (call, next) =>
        {
            seen = call.Request;
            return next();
        });
        var order = new Order();
        await shop.PlaceAsync(order);
        return seen == order ? "same object" : "a copy";
    }

    [Habit("checked")]
    public static async Task<string> FilterAddsLabelToOrder(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan(), (call, next) =>
        {
            ((Order)call.Request!).Labels.Add("checked");
            return next();
        });
        var order = new Order();
        await shop.PlaceAsync(order);
        return string.Join(", ", order.Labels);
    }

    [Habit("tea, rice")]
    public static async Task<string> OneShotIteratorPassesFilter(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan(), AddKeyAsync);
        return await shop.PlaceAsync(new Order { Items = Drain(new(["tea", "rice"])) });
    }

    [Habit("tea, rice")]
    public static async Task<string> OneShotIteratorIsSentAgain(RpcNetStage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan(), async (call, next) =>
        {
            await AddKeyAsync(call, next);
            await next();
        });
        return await shop.PlaceAsync(new Order { Items = Drain(new(["tea", "rice"])) });
    }

    [Habit("tea, rice")]
    public static async Task<string> ListIsClearedAfterCallStarts(RpcNetStage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan(), AddKeyAsync);
        List<string> batch = ["tea", "rice"];
        var call = shop.PlaceAsync(new Order { Items = batch });
        batch.Clear();
        return await call;
    }

    [Habit("tea, rice")]
    public static async Task<string> ListIsClearedWhileFilterWaits(RpcNetStage stage)
    {
        var gate = new Gate();
        var shop = await stage.ConnectAsync(new ServerPlan(), async (call, next) =>
        {
            await gate.PassAsync();
            await next();
        });
        List<string> batch = ["tea", "rice"];
        var call = shop.PlaceAsync(new Order { Items = batch });
        batch.Clear();
        gate.Open();
        return await call;
    }

    [Habit("same key")]
    public static async Task<string> FilterKeysOrderAfterAwait(Stage stage)
    {
        var gate = new Gate();
        var server = await stage.ServeAsync(new() { Place = async (order, _) => order.Key ?? "none" });
        var shop = await stage.ConnectAsync(server, async (call, next) =>
        {
            await gate.PassAsync();
            await AddKeyAsync(call, next);
        });
        var order = new Order();
        var call = shop.PlaceAsync(order);
        gate.Open();
        return await call == order.Key ? "same key" : "different keys";
    }

    [Habit("1 key")]
    public static async Task<string> FilterKeysOrderThatIsSentTwiceAtOnce(Stage stage)
    {
        using var turn = new SemaphoreSlim(0);
        var server = await stage.ServeAsync(new() { Place = async (order, _) => order.Key ?? $"none {Guid.NewGuid()}" });
        var shop = await stage.ConnectAsync(server, async (call, next) =>
        {
            await turn.WaitAsync();
            var sending = AddKeyAsync(call, next);
            turn.Release();
            await sending;
        });
        var order = new Order();
        var calls = Task.WhenAll(shop.PlaceAsync(order), shop.PlaceAsync(order));
        turn.Release();
        return $"{(await calls).Distinct().Count()} key";
    }

    private static Task AddKeyAsync(Call call, Func<Task> next)
    {
        ((Order)call.Request!).Key ??= Guid.NewGuid().ToString();
        return next();
    }

    private static IEnumerable<string> Drain(Queue<string> queue)
    {
        while (queue.TryDequeue(out var item))
        {
            yield return item;
        }
    }
}
