using System.Text.Json;
using System.Text.RegularExpressions;

namespace AspNetCore.Tests.GrpcAndHttp.Browsers;

/// <summary>Methods that only read answer GET, as links and EventSource need it.</summary>
public sealed class LinkTests : IAsyncLifetime
{
    private const string End = "event: end\ndata:\nid: end\n\n";

    private readonly Stacks _stacks = new();
    private readonly Deployment _deployment;

    public LinkTests() => _deployment = _stacks.CreateDeployment(
        static builder => builder.Services.AddOpenApi().AddOutputCache(static o => o.AddBasePolicy(static policy => policy.Cache())),
        static app =>
        {
            app.UseOutputCache();
            app.MapOpenApi();
        });

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _deployment.StartAsync();

    public ValueTask DisposeAsync() => _deployment.DisposeAsync();

    [Fact]
    public async Task Get_OfAMethodThatOnlyReads_HasItsArgumentsInTheQuery()
    {
        var near = Uri.EscapeDataString("""{"number":1,"text":"b"}""");
        Assert.Equal((200, "\"a \\u0026|1,2|b\""), Normalize(await GetAsync($"Find?name=a+%26&years=1&years=2&near={near}")));
        Assert.Equal((200, "\"a||\""), await GetAsync("Find?name=a", "Sec-Fetch-Site", "cross-site"));
        Assert.Equal(400, (await GetAsync("Find?years=1")).Status);
        Assert.Equal(400, (await GetAsync("Find?name=a&near=%7B")).Status);

        static (int, string) Normalize((int Status, string Body) answer) =>
            (answer.Status, JsonSerializer.Serialize(JsonSerializer.Deserialize<string>(answer.Body)));
    }

    [Fact]
    public async Task Get_OfAnIdempotentMethod_IsRefused()
    {
        Assert.Equal(405, (await GetAsync("Delete")).Status);
        Assert.Equal(405, (await GetAsync("Put")).Status);
        Assert.True(RpcContracts.Get<IArchive>().Methods.Single(static m => m.Name == "Find").Idempotent);
    }

    [Fact]
    public async Task Get_OfAGuardedMethod_IsAuthorizedAndNotCached()
    {
        Assert.Equal((200, "\"secret\""), await GetAsync("Peek", "Authorization", "Bearer clerk"));
        Assert.Equal(401, (await GetAsync("Peek")).Status);
    }

    [Fact]
    public async Task Head_OfAFileThatOnlyTheWorkerGuards_IsNotCached()
    {
        foreach (var isOpen in (bool[])[true, false])
        {
            _stacks.IsOfficeOpen = isOpen;
            using var request = new HttpRequestMessage(HttpMethod.Head, "/doors.v1.Archive/OpenSecret");
            using var response = await _deployment.Front.Http.SendAsync(request, Token);
            Assert.Equal(isOpen, response.IsSuccessStatusCode);
        }
    }

    [Fact]
    public async Task Events_OfACount_ContinueFromTheLastId()
    {
        Assert.Equal((200, $"data: 20\nid: 2\n\ndata: 30\nid: 3\n\n{End}"), await GetAsync("Count?to=3&from=1"));
        Assert.Equal((200, $"data: 30\nid: 3\n\n{End}"), await GetAsync("Count?to=3&from=1", "Last-Event-ID", "2"));
        Assert.Equal((204, ""), await GetAsync("Count?to=3&from=1", "Last-Event-ID", "end"));
        foreach (var id in (string[])["-1", "1,\"to\":9", "99999999999", "007"])
        {
            Assert.Equal(400, (await GetAsync("Count?to=3", "Last-Event-ID", id)).Status);
        }
    }

    [Fact]
    public async Task Events_OfItems_ContinueFromTheLastId()
    {
        var ids = FindIds((await GetAsync("Turn?text=%C3%BC%0A")).Body);
        var rest = (await GetAsync("Turn?text=other", "Last-Event-ID", ids[0])).Body;
        Assert.Equal(ids[1..], FindIds(rest));

        var large = FindIds((await GetAsync($"Turn?text={new string('a', 5000)}")).Body);
        Assert.Contains("exceeds 4096 bytes", (await GetAsync("Turn?text=a", "Last-Event-ID", large[0])).Body);
        var marks = FindIds((await GetAsync("Mark")).Body);
        Assert.Equal(400, (await GetAsync("Mark", "Last-Event-ID", marks[0])).Status);

        static string[] FindIds(string body) =>
            [.. Regex.Matches(body, "^id: (.*)$", RegexOptions.Multiline).Select(static m => m.Groups[1].Value)];
    }

    [Fact]
    public async Task Events_OfAFailedCall_TellTheBrowserNotToReturn()
    {
        Assert.Matches("^data: 10\nid: 1\n\nevent: error\ndata: .*gone.*\nid: end\n\n$", (await GetAsync("Count?to=1&fails=true")).Body);
    }

    [Fact]
    public async Task Events_OfAPost_HaveOnlyData_AndPassAProxyAtOnce()
    {
        using var json = new StringContent("""{"to":2}""", null, "application/json");
        using var response = await _deployment.Front.Http.PostAsync("/doors.v1.Archive/Count", json, Token);

        Assert.Equal("data: 10\n\ndata: 20\n\n", await response.Content.ReadAsStringAsync(Token));
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
    }

    [Fact]
    public async Task OpenApi_DescribesBothOperations()
    {
        var paths = JsonElement.Parse(await _deployment.Front.Http.GetStringAsync("/openapi/v1.json", Token)).GetProperty("paths");

        var named = paths.GetProperty("/doors.v1.Archive/Peek").EnumerateObject();
        Assert.Equal(["peek", "peek.GET"], named.Select(static p => $"{p.Value.GetProperty("operationId")}").Order());
        var get = paths.GetProperty("/doors.v1.Archive/Find").GetProperty("get");
        var parameters = get.GetProperty("parameters").EnumerateArray();
        Assert.Equal(["name", "years", "near"], parameters.Select(static p => $"{p.GetProperty("name")}"));
        Assert.Equal(("doors.v1.Archive.Find.GET", false), ($"{get.GetProperty("operationId")}", get.TryGetProperty("requestBody", out _)));
    }

    /// <summary>Sends the request to the local service and through the front end, which must answer alike.</summary>
    private async Task<(int Status, string Body)> GetAsync(string path, string? header = null, string? value = null)
    {
        List<(int Status, string Body)> answers = [];
        foreach (var site in (Site[])[_deployment.Worker, _deployment.Front])
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/doors.v1.Archive/{path}");
            if (header is not null)
            {
                request.Headers.TryAddWithoutValidation(header, value);
            }

            using var response = await site.Http.SendAsync(request, Token);
            answers.Add(((int)response.StatusCode, await response.Content.ReadAsStringAsync(Token)));
        }

        Assert.Equal(answers[0], answers[1]);
        return answers[0];
    }
}
