using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.AI;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Cluster;
using RpcNet.Testing;
using Serilog;
using ZiggyCreatures.Caching.Fusion;

namespace Aot.Hosted;

/// <summary>One use of each optional package that supports Native AOT.</summary>
internal static class Packages
{
    private static readonly SymmetricSecurityKey Key = new(RandomNumberGenerator.GetBytes(32));

    public static async Task CheckAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = Environments.Development });
        Configure(builder, "Cluster:Tags:role=web");
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSerilog(static logging => logging.MinimumLevel.Warning().WriteTo.Console(formatProvider: null));
        builder.Services.AddRpcNet().SetApartTheClasses().AddCluster().AddService<IVault, Guarded>().AddChatClient("echo", static _ => new EchoModel())
            .AddJwtBearer(static o => o.TokenValidationParameters = new() { ValidIssuer = "i", ValidAudience = "a", IssuerSigningKey = Key });
        builder.Services.AddFusionCache().WithRpcNetBackplane();
        builder.Services.AddRpcClient<IVault>("cluster:role=web").ForwardMetadata("x-tenant");
        builder.Services.AddRpcChatClient("cluster:model=echo");
        await using var web = builder.Build();
        web.UseRpcProblemDetails();
        web.MapRpcNetDashboard().AllowAnonymous();
        web.MapRpcNetWebSocket("/rpc");
        web.MapGet("/read", (RequestDelegate)(async http => await http.Response.WriteAsync(await web.Get<IVault>().ReadAsync())));
        web.MapGet("/erase", (RequestDelegate)(async _ => await web.Get<IVault>().EraseAsync()));
        await web.StartAsync();
        await CheckHttpAsync(web.Urls.Single());
        await CheckTokenAsync(web);
        await CheckCacheAsync(web);
        Check("model", "hello", (await web.Get<IChatClient>().GetResponseAsync("hello")).Text);

        await CheckLeasesAsync();
        await using var test = await RpcTestHost.StartAsync(static b => b.Services.AddRpcNet().SetApartTheClasses().AddService<IVault, Vault>());
        Check("test host", "read", await test.CreateClient<IVault>().ReadAsync());
    }

    private static async Task CheckLeasesAsync()
    {
        if (Environment.GetEnvironmentVariable("RPCNET_AOT_DATABASE") is not { } database)
        {
            Console.WriteLine("skipped: lease store: set RPCNET_AOT_DATABASE to the connection string of an empty PostgreSQL database");
            return;
        }

        using var host = await StartAsync(rpc => rpc.AddCluster().AddPostgreSqlLeases(database));
        var store = host.Get<ILeaseStore>();
        var lease = new LeaseRecord("native", FencingNumber: 1, Version: 1, TimeSpan.FromSeconds(15));
        await store.TryWriteAsync("job", await store.ReadAsync("job", default), lease, default);
        Check("lease store", lease, await store.ReadAsync("job", default));
    }

    private static async Task CheckHttpAsync(string url)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url) };
        http.DefaultRequestHeaders.Add("x-tenant", "tea");
        Check("forwarded header", "tea", await http.GetStringAsync("/read"));
        Check("problem details", "application/problem+json", (await http.GetAsync("/erase")).Content.Headers.ContentType?.MediaType);
        using var feed = new StreamReader(await http.GetStreamAsync("/rpcnet/stream"));
        await UntilAsync(async () => (await feed.ReadLineAsync())!.Contains("web", StringComparison.Ordinal));
    }

    private static async Task CheckTokenAsync(WebApplication web)
    {
        var token = new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Issuer = "i",
            Audience = "a",
            Claims = new Dictionary<string, object> { ["role"] = "admin" },
            SigningCredentials = new(Key, SecurityAlgorithms.HmacSha256),
        });
        await using var channel = web.Get<IRpcChannelFactory>()
            .Create($"ws{web.Urls.Single()[4..]}/rpc", o => o.AddBearerToken((_, _) => new(token)));
        Check("token through a WebSocket", "erased", await OutcomeAsync(channel.CreateClient<IVault>().EraseAsync()));
    }

    private static async Task CheckCacheAsync(IHost seed)
    {
        // A cache whose internals were trimmed away would keep no values.
        await seed.Get<IFusionCache>().SetAsync("milk", 1m, TimeSpan.FromHours(1));
        Check("cache keeps values", 1m, await seed.Get<IFusionCache>().GetOrDefaultAsync<decimal>("milk"));

        using var other = await StartAsync(
            static rpc => rpc.AddCluster().Services.AddFusionCache().WithRpcNetBackplane(), $"Cluster:Seeds={seed.GetAddress()}");
        var cache = seed.Get<IFusionCache>();
        await cache.SetAsync("tea", 4.5m, TimeSpan.FromHours(1), tags: ["prices"]);
        await other.Get<IFusionCache>().RemoveByTagAsync("prices");
        await UntilAsync(async () => !(await cache.TryGetAsync<decimal>("tea")).HasValue);
        Check("cache", 5m, await cache.GetOrSetAsync("tea", 5m));
        await other.StopAsync();
    }

    private sealed class Guarded(IRpcContextAccessor calls) : Vault
    {
        public override Task<string> ReadAsync(CancellationToken cancellationToken) =>
            Task.FromResult(calls.Context!.RequestMetadata["x-tenant"] ?? "");

        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class EchoModel : IChatClient
    {
        public Task<ChatResponse> GetResponseAsync(IEnumerable<ChatMessage> messages, ChatOptions? options, CancellationToken token) =>
            GetStreamingResponseAsync(messages, options, token).ToChatResponseAsync(token);

        public IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
            IEnumerable<ChatMessage> messages, ChatOptions? options, CancellationToken token) => messages.ToAsyncEnumerable()
            .Select(static m => new ChatResponseUpdate(ChatRole.Assistant, m.Text) { FinishReason = ChatFinishReason.Stop });

        public object? GetService(Type serviceType, object? serviceKey) => null;

        public void Dispose()
        {
        }
    }
}
