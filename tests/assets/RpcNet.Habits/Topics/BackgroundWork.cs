namespace RpcNet.Habits.Topics;

internal static class BackgroundWork
{
    private static readonly ClientPlan SendsTenant = new() { Filters = [Tenant.SendAsync] };

    [Habit("acme")]
    public static async Task<string> QueueSetsTenantForClientOfRequest(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing(Tenant.Header));
        var site = await stage.StartSiteAsync(
            services => stage.AddClient(WorkQueue.AddTo(services), server, SendsTenant),
            (IShop shop, WorkQueue queue) => queue.RunAsync(() =>
            {
                Tenant.Current = "acme";
                return shop.AskAsync();
            }));
        return await site.VisitAsync("admin");
    }

    [Habit("ann")]
    public static async Task<string> TaskKeepsTenantAfterRequest(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing(Tenant.Header));
        var gate = new Gate();
        Task<string>? job = null;
        var site = await stage.StartSiteAsync(services => stage.AddClient(services, server, SendsTenant), (IShop shop) =>
        {
            job = Task.Run(async () => await shop.AskAsync(await gate.PassAsync()));
        });
        await site.VisitAsync("ann");
        gate.Open();
        return await job!;
    }

    [Habit("Bearer ann")]
    public static async Task<string> UnawaitedCallKeepsScopedToken(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing("authorization"));
        var client = new ClientPlan { Token = async (scope, _) => scope.GetRequiredService<Visitor>().Name ?? "site" };
        Task<string>? job = null;
        var site = await stage.StartSiteAsync(services => stage.AddClient(services, server, client), (IShop shop) =>
        {
            job = shop.AskAsync();
        });
        await site.VisitAsync("ann");
        return await job!;
    }

    [Habit("ann")]
    public static async Task<string> TaskKeepsScopedFilterAfterRequest(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing("user"));
        var gate = new Gate();
        Task<string>? job = null;
        var site = await stage.StartSiteAsync(
            services => stage.AddClient(services.AddScoped(CreateUserFilter), server, new() { InjectsFilter = true }),
            (IShop shop) =>
            {
                job = Task.Run(async () => await shop.AskAsync(await gate.PassAsync()));
            });
        await site.VisitAsync("ann");
        gate.Open();
        return await job!;
    }

    [Habit("ann")]
    public static async Task<string> UnawaitedCallKeepsScopedFilterBehindAnother(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing("user"));
        var gate = new Gate();
        var client = new ClientPlan { Filters = [WaitAsync], InjectsFilter = true };
        Task<string>? job = null;
        var site = await stage.StartSiteAsync(
            services => stage.AddClient(services.AddScoped(CreateUserFilter), server, client),
            (IShop shop) =>
            {
                job = shop.AskAsync();
            });
        await site.VisitAsync("ann");
        gate.Open();
        return await job!;

        async Task WaitAsync(Call _, Func<Task> next)
        {
            await gate.PassAsync();
            await next();
        }
    }

    [Habit("ann, bob")]
    public static async Task<string> WorkerCreatesScopeForEachUser(Stage stage)
    {
        var server = await stage.ServeAsync(ServerPlan.Echoing("user"));
        var host = await stage.StartAsync(services =>
        {
            WorkQueue.AddTo(services).AddScoped<Visitor>().AddScoped(CreateUserFilter);
            stage.AddClient(services, server, new() { InjectsFilter = true });
        });
        return $"{await WorkAsync("ann")}, {await WorkAsync("bob")}";

        Task<string> WorkAsync(string user) => host.Services.GetRequiredService<WorkQueue>().RunAsync(async () =>
        {
            using var scope = host.Services.CreateScope();
            scope.ServiceProvider.GetRequiredService<Visitor>().Name = user;
            return await scope.ServiceProvider.GetRequiredService<IShop>().AskAsync();
        });
    }

    [Habit("no deadline")]
    public static Task<string> SuppressedFlowDropsDeadline(Stage stage) => StartJobAsync(stage, async (backend, _) =>
    {
        Task<string> job;
        using (ExecutionContext.SuppressFlow())
        {
            job = Task.Run(() => backend.AskAsync());
        }

        return await job;
    });

    [Habit("no deadline")]
    public static Task<string> QueuedJobHasNoDeadline(Stage stage) =>
        StartJobAsync(stage, (backend, queue) => queue.RunAsync(() => backend.AskAsync()));

    [Habit("no deadline")]
    public static Task<string> TaskOfRunningHandlerHasNoDeadline(Stage stage) =>
        StartJobAsync(stage, (backend, _) => Task.Run(() => backend.AskAsync()));

    [Habit("no deadline")]
    public static async Task<string> TaskOfFinishedHandlerHasNoDeadline(Stage stage)
    {
        var gate = new Gate();
        Task<string>? job = null;
        await StartJobAsync(stage, async (backend, _) =>
        {
            job = Task.Run(async () => await backend.AskAsync(await gate.PassAsync()));
            return "accepted";
        });
        gate.Open();
        return await job!;
    }

    /// <summary>Runs a handler that has a deadline. Its backend says whether a call has one too.</summary>
    private static async Task<string> StartJobAsync(Stage stage, Func<IShop, WorkQueue, Task<string>> handle)
    {
        var backend = await stage.ServeAsync(new()
        {
            Ask = async (_, call) => call.RemainingTime is null ? "no deadline" : "a deadline",
        });
        var shop = await stage.ConnectAsync(new ServerPlan
        {
            Services = services => stage.AddClient(WorkQueue.AddTo(services), backend, SendsTenant, "backend"),
            Ask = (_, call) => handle(call.Services.GetRequiredKeyedService<IShop>("backend"), call.Get<WorkQueue>()),
        });
        return await stage.WithTimeout(shop, TimeSpan.FromMinutes(1)).AskAsync();
    }

    private static Filter CreateUserFilter(IServiceProvider scope)
    {
        var visitor = scope.GetRequiredService<Visitor>();
        return (call, next) =>
        {
            call.AddHeader("user", visitor.Name ?? "site");
            return next();
        };
    }
}
