namespace RpcNet.Habits.Topics;

internal static class Forwarding
{
    [Habit("ann, bob, cy")]
    public static async Task<string> RequestsForwardTheirUsers(RpcNetStage stage)
    {
        var site = await StartAsync(stage, (IJobs jobs) => jobs.RunAsync(""));
        return await site.VisitAsync("ann", "bob", "cy");
    }

    [Habit("ann, bob")]
    public static async Task<string> ChildScopeForwardsUserOfRequest(RpcNetStage stage)
    {
        var site = await StartAsync(stage, async (IServiceScopeFactory scopes) =>
        {
            await using var scope = scopes.CreateAsyncScope();
            return await scope.ServiceProvider.GetRequiredService<IJobs>().RunAsync("");
        });
        return await site.VisitAsync("ann", "bob");
    }

    [Habit("ann, bob")]
    public static async Task<string> QueueForwardsUserOfRequest(RpcNetStage stage)
    {
        var site = await StartAsync(stage, (IJobs jobs, WorkQueue queue) => queue.RunAsync(() => jobs.RunAsync("")));
        return await site.VisitAsync("ann", "bob");
    }

    /// <summary>Ann's request waits for an event, and Bob's request raises it.</summary>
    [Habit("ann")]
    public static async Task<string> EventForwardsUserOfSubscriber(RpcNetStage stage)
    {
        var gate = new Gate();
        Func<Task<string>>? changed = null;
        var site = await StartAsync(stage, (IJobs jobs) =>
        {
            if (changed is not null)
            {
                return changed();
            }

            changed = () => jobs.RunAsync("");
            return gate.PassAsync();
        });
        var subscriber = site.VisitAsync("ann");
        await gate.Reached;
        var forwarded = await site.VisitAsync("bob");
        gate.Open();
        await subscriber;
        return forwarded;
    }

    [Habit("none, none; 1 warning")]
    public static async Task<string> KeptScopeForwardsNoStranger(RpcNetStage stage)
    {
        IServiceScope? kept = null;
        var site = await StartAsync(stage, (IServiceScopeFactory scopes) =>
        {
            kept ??= scopes.CreateScope();
            return kept.ServiceProvider.GetRequiredService<IJobs>().RunAsync("");
        });
        await site.VisitAsync("ann");
        var users = await site.VisitAsync("bob", "cy");
        kept?.Dispose();
        var warnings = stage.Logs.Count(entry => entry.Level == LogLevel.Warning && entry.Message.Contains("WithUser"));
        return $"{users}; {warnings} warning";
    }

    private static async Task<Site> StartAsync(RpcNetStage stage, Delegate endpoint)
    {
        var worker = await stage.StartWorkerAsync(
            rpc => Jobs.AddTo(rpc, async call => call.User?.Identity?.Name ?? "none").AcceptForwardedUsers());
        return await stage.StartSiteAsync(
            services =>
            {
                RpcNetStage.Join(WorkQueue.AddTo(services), worker);
                services.AddRpcClient<IJobs>(RpcNetStage.Workers).ForwardUser();
            },
            endpoint);
    }
}
