using System.Collections.Concurrent;

namespace RpcNet.Habits.Topics;

/// <summary>A client's filters around calls whose first attempt fails.</summary>
internal static class Retries
{
    [Habit("key 1, key 1")]
    public static async Task<string> FilterKeysCallThatIsRetried(Stage stage)
    {
        var keys = 0;
        var shop = await stage.ConnectAsync(FailOnce(stage, "key"), (call, next) =>
        {
            if (call.Header("key") == "none")
            {
                call.AddHeader("key", $"key {++keys}");
            }

            return next();
        });
        return await shop.LookUpAsync();
    }

    [Habit("none, none")]
    public static async Task<string> FilterWrapsOnlyTheFinalFault(Stage stage)
    {
        var shop = await stage.ConnectAsync(FailOnce(stage, "key"), async (_, next) =>
        {
            try
            {
                await next();
            }
            catch (Exception e)
            {
                throw new InvalidDataException("The shop is closed.", e);
            }
        });
        return await shop.LookUpAsync().OutcomeAsync();
    }

    [Habit("ann, ann")]
    public static Task<string> RetryAfterRequestKeepsUserOfClosure(Stage stage) => RetryAfterRequestAsync(stage, "user", new()
    {
        Filters =
        [
            (call, next) =>
            {
                call.AddHeader("user", ReadUser());
                return next();
            },
        ],
    });

    [Habit("Bearer ann, Bearer ann")]
    public static Task<string> RetryAfterRequestKeepsTokenOfClosure(RpcNetStage stage) =>
        RetryAfterRequestAsync(stage, "authorization", new() { Token = async (_, _) => ReadUser() });

    private static string ReadUser() => new HttpContextAccessor().HttpContext?.User.Identity?.Name ?? "site";

    private static async Task<string> RetryAfterRequestAsync(Stage stage, string header, ClientPlan client)
    {
        var gate = new Gate();
        var server = await stage.ServeAsync(FailOnce(stage, header, gate));
        Task<string>? job = null;
        var site = await stage.StartSiteAsync(services => stage.AddClient(services, server, client), (IShop shop) =>
        {
            job = shop.LookUpAsync();
        });
        await site.VisitAsync("ann");
        gate.Open();
        return await job!;
    }

    /// <summary>Returns a server that answers the second attempt with the header of both.</summary>
    private static ServerPlan FailOnce(Stage stage, string header, Gate? gate = null)
    {
        var seen = new ConcurrentQueue<string>();
        return new ServerPlan
        {
            Ask = async (_, call) =>
            {
                seen.Enqueue(call.Header(header));
                await (gate?.PassAsync() ?? Task.CompletedTask);
                return seen.Count == 1 ? throw stage.CreateFault(RpcStatusCode.Unavailable) : string.Join(", ", seen);
            },
        };
    }
}
