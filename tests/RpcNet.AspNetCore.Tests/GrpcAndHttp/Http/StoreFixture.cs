using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

/// <summary>The store at its own web server, and behind a front end.</summary>
public sealed class StoreFixture : IAsyncLifetime
{
    internal Deployment Deployment { get; } = new()
    {
        Serve = static rpc => rpc.AddValidation().AddService<IStore, Store>(),
        ConfigureWorker = static builder => Configure(builder),
        MapWorker = Map,
        ConfigureFront = static builder => Configure(builder).AddRpcClient<IStore>(Deployment.Target),
        MapFront = Map,
    };

    internal IEnumerable<Site> Sites => [Deployment.Worker, Deployment.Front];

    public async ValueTask InitializeAsync() => await Deployment.StartAsync();

    public ValueTask DisposeAsync() => Deployment.DisposeAsync();

    /// <summary>Sends the request both ways, which must answer alike.</summary>
    public async Task<(int Status, string Body)> PostAsync(string method, Func<HttpContent?> content)
    {
        var answers = new List<(int, string)>();
        foreach (var site in Sites)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/doors.v1.Store/{method}") { Content = content() };
            request.Headers.ExpectContinue = request.Content?.Headers.ContentLength > 1 << 20;
            using var response = await site.Http.SendAsync(request);
            answers.Add(((int)response.StatusCode, await response.Content.ReadAsStringAsync()));
        }

        Assert.Equal(answers[0], answers[1]);
        return answers[0];
    }

    public Task<(int Status, string Body)> PostAsync(string method, string json) => PostAsync(method, () => new StringContent(json, Encoding.UTF8, "application/json"));

    public async Task<JsonElement> CallAsync(string method, string json, int status = 200)
    {
        var answer = await PostAsync(method, json);
        Assert.True(answer.Status == status, $"{answer}");
        return JsonElement.Parse(answer.Body);
    }

    private static IServiceCollection Configure(WebApplicationBuilder builder)
    {
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Limits.MaxRequestBodySize = 6 << 20);
        return builder.Services.AddOpenApi();
    }

    private static void Map(WebApplication app)
    {
        app.MapRpcService<IStore>();
        app.MapOpenApi();
        app.MapGet("/orders", static () => new Order(1, []));
    }
}
