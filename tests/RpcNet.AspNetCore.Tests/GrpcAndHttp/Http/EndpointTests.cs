using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.AspNetCore.RateLimiting;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

public sealed class EndpointTests(StoreFixture store) : IClassFixture<StoreFixture>
{
    private const int Limit = 90_000;

    [Theory]
    [InlineData("text/plain", 415)]
    [InlineData("application/x-www-form-urlencoded", 415)]
    [InlineData("application/json; charset=utf-16", 415)]
    [InlineData(null, 415)]
    [InlineData("Application/JSON; charset=\"UTF-8\"", 204)]
    [InlineData("application/problem+json", 204)]
    public async Task ContentType_MustBeJson(string? type, int status) => Assert.Equal(
        status, (await store.PostAsync("Ping", () => new ByteArrayContent("{}"u8.ToArray()) { Headers = { ContentType = type is null ? null : MediaTypeHeaderValue.Parse(type) } })).Status);

    [Fact]
    public async Task Method_WithoutArguments_NeedsNoBody_AndOnlyPost()
    {
        Assert.Equal((204, ""), await store.PostAsync("Ping", static () => null));
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await store.Deployment.Front.Http.GetAsync("/doors.v1.Store/Ping")).StatusCode);
    }

    [Theory]
    [InlineData("Ping", null, "cross-site", 415)]
    [InlineData("Save?name=a&sizes=1", "text/plain", "same-site", 415)]
    [InlineData("Ping", null, "same-origin", 204)]
    [InlineData("Ping", "application/json", "cross-site", 204)]
    public async Task Cookies_FromAnotherSite_NeedARequestThatCorsHasAllowed(string method, string? type, string site, int status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/doors.v1.Store/{method}") { Headers = { { "Cookie", "a=b" }, { "Sec-Fetch-Site", site } } };
        request.Content = type is null ? null : new StringContent("{}", MediaTypeHeaderValue.Parse(type));

        Assert.Equal(status, (int)(await store.Deployment.Worker.Http.SendAsync(request)).StatusCode);
    }

    [Fact(Timeout = Limit)]
    public async Task LargeBody_NamesTheLimit_WithOrWithoutALength()
    {
        Assert.Contains("4194304 bytes (RpcNet:Server:MaxMessageBytes)", (await store.CallAsync("Ping", new string(' ', 5 << 20), 413)).GetProperty("detail").GetString());
        Assert.Equal(413, (await store.PostAsync("Ping", static () => JsonContent.Create(new { text = new string('x', 5 << 20) }))).Status);
    }

    [Fact(Timeout = Limit)]
    public async Task Timeout_OfTheContract_Is504() => Assert.Equal(504, (await store.PostAsync("Wait", "")).Status);

    [Theory]
    [InlineData("""{"count":2}""", 200, "data: \"0\"\n\ndata: \"1\"\n\n")]
    [InlineData("""{"count":0}""", 200, "")]
    [InlineData("""{"count":1,"fails":true}""", 200, "data: \"0\"\n\nevent: error\ndata: {")]
    [InlineData("""{"count":0,"fails":true}""", 404, "{")]
    public async Task Stream_IsServerSentEvents(string json, int status, string beginning)
    {
        var answer = await store.PostAsync("Count", json);

        Assert.Equal((status, beginning), (answer.Status, beginning.EndsWith('{') ? answer.Body[..beginning.Length] : answer.Body));
    }

    [Fact(Timeout = Limit)]
    public async Task Events_ArriveWhileTheHandlerRuns_AndLeavingEndsIt()
    {
        foreach (var site in store.Sites)
        {
            var request = new HttpRequestMessage(HttpMethod.Post, "/doors.v1.Store/Count") { Content = JsonContent.Create(new { count = 20_000, waits = true }) };
            using (var response = await site.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead))
            {
                Assert.Equal("\"19999\"", (await SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync().ElementAtAsync(19_999)).Data);
            }

            await Eventually.True(() => store.Deployment.Worker.Services.GetRequiredService<RpcNet.Server.RpcServer>().CallsInFlight == 0);
        }
    }

    [Fact(Timeout = Limit)]
    public async Task StreamResult_IsTheBody_AndBreaksIfItFails()
    {
        Assert.Equal((200, new string('\0', 300_000)), await store.PostAsync("Open", """{"length":300000}"""));
        Assert.Equal((200, ""), await store.PostAsync("Open", """{"length":0}"""));
        Assert.Equal((204, ""), await store.PostAsync("Open", """{"length":-1}"""));
        foreach (var site in store.Sites)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() => site.Http.PostAsJsonAsync("/doors.v1.Store/Open", new { length = 100, fails = true }));
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData("name=a%20b&sizes=1&sizes=2", 5 << 20, 200, "\"a b 3 5242880\"")]
    [InlineData("name=a&sizes=1&reads=false", 500_000, 200, "\"a 1 0\"")]
    [InlineData("name=a&sizes=x", 1, 400, "sizes[0]")]
    [InlineData("name=a&name=b&sizes=1", 1, 400, "twice")]
    [InlineData("sizes=1", 1, 400, "name")]
    [InlineData("name=a&sizes=1", 7 << 20, 413, "6291456")]
    public async Task StreamArgument_IsTheBody_AndTheOthersAreTheQuery(string query, int length, int status, string text)
    {
        var answer = await store.PostAsync($"Save?{query}", () => new ByteArrayContent(new byte[length]));

        Assert.Equal(status, answer.Status);
        Assert.Contains(text, answer.Body);
    }

    [Fact]
    public async Task Form_IsNotTakenForAStream() =>
        Assert.Equal(415, (await store.PostAsync("Save?name=a&sizes=1", static () => new MultipartFormDataContent { { new StringContent("x"), "file" } })).Status);

    [Theory]
    [InlineData("Sum", "a stream of messages")]
    [InlineData("Group", "can't be a dictionary's key")]
    public async Task Method_ThatHttpCannotCarry_IsNamedAtStart(string method, string reason)
    {
        Assert.Contains(store.Deployment.Front.Log.Entries, e => e.Id.Id == 6003 && e.Text.StartsWith($"doors.v1.Store/{method} ") && e.Text.Contains(reason));
        Assert.Equal(404, (await store.PostAsync(method, "")).Status);
    }

    [Fact(Timeout = Limit)]
    public async Task Conventions_AreThoseOfAspNetCore()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Services.AddCors().AddAuthorization()
                .AddRateLimiter(static o => o.AddFixedWindowLimiter("one", static w => (w.PermitLimit, w.Window) = (1, TimeSpan.FromHours(1))))
                .AddAuthentication().AddBearerToken(),
            MapFront = static app =>
            {
                app.UseCors().UseRateLimiter().UseAuthorization();
                app.MapGroup("/api").MapRpcService<IContract>(static m => m.Name == "Ask").RequireRateLimiting("one").RequireCors(static p => p.AllowAnyOrigin().AllowAnyHeader());
                app.MapRpcService<IContract>().RequireAuthorization();
                Assert.Contains("has nothing to call", Assert.Throws<InvalidOperationException>(() => app.MapRpcService<IStore>()).Message);
                Assert.Contains("IContract", Assert.Throws<InvalidOperationException>(() => app.MapRpcService<IContract>(client: "other")).Message);
                Assert.Contains("belongs to RpcNet", Assert.Throws<InvalidOperationException>(() => app.MapRpcService<IReserved>()).Message);
            },
        }.StartAsync();
        using var preflight = new HttpRequestMessage(HttpMethod.Options, "/api/doors.v1.Contract/Ask") { Headers = { { "Origin", "https://a.example" }, { "Access-Control-Request-Method", "POST" } } };

        Assert.Equal(["*"], (await deployment.Front.Http.SendAsync(preflight)).Headers.GetValues("Access-Control-Allow-Origin"));
        Assert.Equal((200, 503, 404, 401), (await PostAsync("/api", "Ask"), await PostAsync("/api", "Ask"), await PostAsync("/api", "Read"), await PostAsync("", "Ask")));

        async Task<int> PostAsync(string prefix, string method) => (int)(await deployment.Front.Http.PostAsJsonAsync($"{prefix}/doors.v1.Contract/{method}", new { text = "a" })).StatusCode;
    }

    [Fact]
    public async Task OpenApi_HasTheOperationsWithCommentsAndFormats()
    {
        var text = await store.Deployment.Front.Http.GetStringAsync("/openapi/v1.json");
        var document = JsonElement.Parse(text);
        var place = At("paths", "/doors.v1.Store/Place", "post");

        Assert.Equal("Places an Order.", place.GetProperty("summary").GetString());
        Assert.Equal(["200", "409", "default"], place.GetProperty("responses").EnumerateObject().Select(static r => r.Name));
        Assert.Equal("What to buy.", Property("doors.v1.StorePlaceRequest", "order", "description"));
        Assert.Equal(("int64", "The number on the invoice."), (Property("AspNetCore.Tests.GrpcAndHttp.Http.Order", "id", "format"), Property("AspNetCore.Tests.GrpcAndHttp.Http.Order", "id", "description")));
        Assert.Equal("string", Property("AspNetCore.Tests.GrpcAndHttp.Http.Order", "id", "type"));
        Assert.Equal("decimal", Property("AspNetCore.Tests.GrpcAndHttp.Http.Line", "price", "format"));
        Assert.True(At("paths", "/doors.v1.Store/Count", "post", "responses", "200", "content").TryGetProperty("text/event-stream", out _));
        Assert.True(At("components", "schemas", "Order", "properties").TryGetProperty("id", out _));
        Assert.DoesNotMatch("(?i)passwordHash|isAdmin|tenant|supplier|secret|Store/Sum", text);
        Assert.All(System.Text.RegularExpressions.Regex.Matches(text, "\"#/components/schemas/([^\"]+)\""), reference => At("components", "schemas", reference.Groups[1].Value));

        JsonElement At(params string[] path) => path.Aggregate(document, static (json, name) => json.GetProperty(name));

        string? Property(string schema, string name, string keyword) => At("components", "schemas", schema, "properties", name, keyword).GetString();
    }
}
