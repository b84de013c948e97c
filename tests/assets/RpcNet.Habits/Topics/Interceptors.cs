using System.Collections.Concurrent;

namespace RpcNet.Habits.Topics;

internal static class Interceptors
{
    [Habit("a(b(c(d(abcd))))")]
    public static async Task<string> FiltersChangeMessagesInOrder(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan { Filters = [Mark("c"), Mark("d")] }, Mark("a"), Mark("b"));
        return await shop.AskAsync();

        static Filter Mark(string name) => async (call, next) =>
        {
            call.Request += name;
            await next();
            call.Response = $"{name}({call.Response})";
        };
    }

    [Habit("NotFound, NotFound")]
    public static async Task<string> ServerFilterMapsException(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan
        {
            Filters = [Catch<KeyNotFoundException>((_, _) => throw stage.CreateFault(RpcStatusCode.NotFound))],
            Ask = (_, _) => throw new KeyNotFoundException(),
            Watch = _ => AsyncEnumerable.Range(0, 2).Select(row => row == 0 ? "tea" : throw new KeyNotFoundException()),
        });
        return $"{await shop.AskAsync().OutcomeAsync()}, {await shop.WatchAsync().JoinAsync().OutcomeAsync()}";
    }

    [Habit("attempt 2")]
    public static async Task<string> ServerFilterRetriesHandler(Stage stage)
    {
        var attempts = 0;
        var shop = await stage.ConnectAsync(new ServerPlan
        {
            Filters = [Catch<TimeoutException>((_, next) => next())],
            Ask = async (_, _) => ++attempts == 1 ? throw new TimeoutException() : $"attempt {attempts}",
        });
        return await shop.AskAsync();
    }

    [Habit("1, 1")]
    public static async Task<string> ServerFilterAnswersFromCache(Stage stage)
    {
        var runs = 0;
        var shop = await stage.ConnectAsync(new ServerPlan { Filters = [Cache()], Ask = async (_, _) => $"{++runs}" });
        return $"{await shop.AskAsync()}, {await shop.AskAsync()}";
    }

    [Habit("tea, tea")]
    public static async Task<string> ClientFilterAnswersFromCacheWithoutServer(Stage stage)
    {
        var server = await stage.ServeAsync(new());
        var shop = await stage.ConnectAsync(server, Cache());
        var first = await shop.AskAsync("tea");
        await server.Host.StopAsync();
        return $"{first}, {await shop.AskAsync("tea").OutcomeAsync()}";
    }

    [Habit("fallback, fallback")]
    public static Task<string> ClientFilterFallsBackWithoutServer(Stage stage) => FallBackAsync(stage, "127.0.0.1");

    [Habit("fallback, fallback")]
    public static Task<string> ClientFilterFallsBackWithoutNamedServer(Stage stage) => FallBackAsync(stage, "localhost");

    [Habit("fresh")]
    public static async Task<string> ClientFilterRetriesWithCredentials(Stage stage)
    {
        var server = await stage.ServeAsync(new()
        {
            Ask = async (_, call) =>
                call.Header("key") == "none" ? throw stage.CreateFault(RpcStatusCode.Unauthenticated) : call.Header("key"),
        });
        var shop = await stage.ConnectAsync(server, Catch<Exception>((call, next) =>
        {
            call.AddHeader("key", "fresh");
            return next();
        }));
        return await shop.AskAsync();
    }

    [Habit("Bearer 2")]
    public static async Task<string> RetryOfClientFilterGetsNewToken(Stage stage)
    {
        var server = await stage.ServeAsync(new()
        {
            Ask = async (_, call) => call.Header("authorization") switch
            {
                "Bearer 1" => throw stage.CreateFault(RpcStatusCode.Unauthenticated),
                var token => token,
            },
        });
        var tokens = 0;
        var host = await stage.StartAsync(services => stage.AddClient(services, server, new()
        {
            Filters = [Catch<Exception>((_, next) => next())],
            Token = async (_, _) => $"{++tokens}",
        }));
        return await host.Services.GetRequiredService<IShop>().AskAsync().OutcomeAsync();
    }

    [Habit("second")]
    public static async Task<string> ClientFilterChangesOrderBetweenAttempts(Stage stage)
    {
        var server = await stage.ServeAsync(new() { Place = async (order, _) => order.Key ?? "none" });
        var shop = await stage.ConnectAsync(server, async (call, next) =>
        {
            var order = (Order)call.Request!;
            order.Key = "first";
            await next();
            order.Key = "second";
            await next();
        });
        return await shop.PlaceAsync(new Order());
    }

    [Habit("KeyNotFoundException")]
    public static async Task<string> ClientFilterThrowsDomainException(Stage stage)
    {
        var server = await stage.ServeAsync(new() { Ask = (_, _) => throw stage.CreateFault(RpcStatusCode.NotFound) });
        var shop = await stage.ConnectAsync(server, Catch<Exception>((_, _) => throw new KeyNotFoundException()));
        return await shop.AskAsync().OutcomeAsync();
    }

    [Habit("Unavailable after 1 run")]
    public static async Task<string> FailedCallIsNotRepeated(Stage stage)
    {
        var runs = 0;
        var shop = await stage.ConnectAsync(new ServerPlan
        {
            Place = (_, _) =>
            {
                runs++;
                throw stage.CreateFault(RpcStatusCode.Unavailable);
            },
        });
        return $"{await shop.PlaceAsync(new Order()).OutcomeAsync()} after {runs} run";
    }

    [Habit("Unknown")]
    public static async Task<string> UnhandledExceptionIsUnknown(Stage stage)
    {
        var shop = await stage.ConnectAsync(new ServerPlan { Ask = (_, _) => throw new InvalidOperationException() });
        return await shop.AskAsync().OutcomeAsync();
    }

    [Habit("TimeoutException, next")]
    public static async Task<string> ClientFilterStopsWaiting(Stage stage)
    {
        var gate = new Gate();
        var server = await stage.ServeAsync(new()
        {
            Ask = async (question, _) => question == "slow" ? await gate.PassAsync() : question,
        });
        var shop = await stage.ConnectAsync(server, async (call, next) =>
        {
            var isSlow = call.Request is "slow";
            var attempt = next();
            await gate.Reached;
            await attempt.WaitAsync(isSlow ? TimeSpan.Zero : Timeout.InfiniteTimeSpan);
        });
        var slow = await shop.AskAsync("slow").OutcomeAsync();
        gate.Open();
        return $"{slow}, {await shop.AskAsync("next")}";
    }

    [Habit("DataLoss; 1 warning")]
    public static async Task<string> LoggingFilterSeesStreamFail(RpcNetStage stage)
    {
        var server = await stage.ServeAsync(new ServerPlan
        {
            Watch = _ => AsyncEnumerable.Range(0, 4).Select(row => row < 3 ? "tea" : throw stage.CreateFault(RpcStatusCode.DataLoss)),
        });
        var host = await stage.StartAsync(services => services.AddRpcClient<IShop>(server.Address).AddFilter<Filters.RpcLoggingFilter>());
        var outcome = await host.Services.GetRequiredService<IShop>().WatchAsync().JoinAsync().OutcomeAsync();
        return $"{outcome}; {stage.Logs.Count(entry => entry.Level == LogLevel.Warning && entry.Message.Contains(outcome))} warning";
    }

    private static async Task<string> FallBackAsync(Stage stage, string host)
    {
        var server = await stage.ServeAsync(new());
        var shop = await stage.ConnectAsync(
            server with { Address = server.Address.Replace("127.0.0.1", host) },
            Catch<Exception>(async (call, _) => call.Response = "fallback"));
        await server.Host.StopAsync();
        return $"{await shop.AskAsync().OutcomeAsync()}, {await shop.AskAsync().OutcomeAsync()}";
    }

    private static Filter Catch<TException>(Filter handle)
        where TException : Exception => async (call, next) =>
    {
        try
        {
            await next();
        }
        catch (TException)
        {
            await handle(call, next);
        }
    };

    private static Filter Cache()
    {
        var cache = new ConcurrentDictionary<object, object?>();
        return async (call, next) =>
        {
            if (cache.TryGetValue(call.Request!, out var response))
            {
                call.Response = response;
                return;
            }

            await next();
            cache[call.Request!] = call.Response;
        };
    }
}
