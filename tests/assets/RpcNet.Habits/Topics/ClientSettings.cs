using System.Security.Claims;

namespace RpcNet.Habits.Topics;

/// <summary>What a caller has set arrives, and reaches no other server.</summary>
internal static class ClientSettings
{
    private static readonly RpcMetadata Acme = new() { { Tenant.Header, "acme" } };

    [Habit("acme")]
    public static async Task<string> OptionsKeepEarlierMetadata(RpcNetStage stage)
    {
        var shop = await stage.ConnectAsync(ServerPlan.Echoing(Tenant.Header));
        return await shop.WithMetadata(Acme).WithCallOptions(new RpcCallOptions { WaitForReady = true }).AskAsync();
    }

    [Habit("refused")]
    public static async Task<string> DecoratorDropsNoMetadata(RpcNetStage stage)
    {
        var server = await stage.ServeAsync(rpc => Jobs.AddTo(rpc, async call => call.RequestMetadata[Tenant.Header] ?? "none"));
        var client = await stage.ConnectAsync<IJobs>(server.Address);
        IJobs decorator = new FakeJobs(async () =>
        {
            await Task.Yield();
            return await client.RunAsync("");
        });
        try
        {
            return await decorator.WithMetadata(Acme).RunAsync("");
        }
        catch (ArgumentException)
        {
            return "refused";
        }
    }

    [Habit("fake")]
    public static async Task<string> MockTakesUser(RpcNetStage _)
    {
        IJobs mock = new FakeJobs(async () => "fake");
        return await mock.WithUser(new ClaimsPrincipal()).RunAsync("");
    }

    [Habit("refused")]
    public static async Task<string> NamesakeGetsNoToken(RpcNetStage _)
    {
        var services = new ServiceCollection();
        services.AddRpcClient<IJobs>("billing:16000").AddBearerToken(async (_, _) => "billing");
        try
        {
            services.AddRpcClient<Mail.IJobs>("mail:16000");
            return "one client";
        }
        catch (InvalidOperationException e) when (e.Message.Contains($"{typeof(IJobs)}") && e.Message.Contains($"{typeof(Mail.IJobs)}"))
        {
            return "refused";
        }
    }

    private static class Mail
    {
        public interface IJobs;
    }

    private sealed class FakeJobs(Func<Task<string>> run) : IJobs
    {
        public Task<string> RunAsync(string job, CancellationToken cancellationToken) => run();
    }
}
