using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace AspNetCore.Tests.GrpcAndHttp.Http.SideBySide;

/// <summary>
/// A mapped contract answers as a minimal API does. A case with several outcomes states a difference. docs/integrations/http.md
/// lists the differences that change what a user writes.
/// </summary>
[Tier(Tier.CI)]
public sealed class MinimalApiTests(TwinFixture twin) : IClassFixture<TwinFixture>
{
    private const int Limit = 90_000;
    private const string AllKinds = "Ask Watch Open Save";

    [Theory(Timeout = Limit)]
    [InlineData("plain", AllKinds, "hello", "", "200 hello")]
    [InlineData("plain", AllKinds, "throw", "", "500")]
    [InlineData("timeout", AllKinds, "hang", "", "504")]
    [InlineData("own-timeout", AllKinds, "hang", "", "408")]
    [InlineData("host", AllKinds, "hello", "", "404")]
    [InlineData("host", AllKinds, "hello", "Host: inside.example", "200 hello")]
    [InlineData("filter", AllKinds, "hello", "", "418")]
    [InlineData("basic", AllKinds, "hello", "", "401")]
    [InlineData("cookie", AllKinds, "hello", "Authorization: Basic ada", "401")]
    [InlineData("redirect", AllKinds, "hello", "", "200 login")]
    [InlineData("role", AllKinds, "hello", "Authorization: Basic ada", "403")]
    [InlineData("role", AllKinds, "hello", "Authorization: Basic admin", "200 hello")]
    [InlineData("plain", "Guarded SignedIn", "hello", "", "401")]
    [InlineData("plain", "SignedIn", "hello", "Authorization: Basic ada", "401")]
    public Task Outcome_IsEqual(string convention, string methods, string mode, string header, string outcome) =>
        CompareAsync(methods, (way, method) => twin.SendAsync(way, Create(way, convention, method, mode, header)), outcome);

    [Theory(Timeout = Limit)]
    [InlineData("plain", AllKinds, "tenant", "", "200 acme", "200 none")]
    [InlineData("plain", AllKinds, "culture", "Accept-Language: de", "200 de", "200 other")]
    [InlineData("basic", AllKinds, "user", "Authorization: Basic ada", "200 ada", "200 anonymous")]
    [InlineData("plain", "Guarded", "user", "Authorization: Basic ada", "200 ada", "401")]
    public Task StateOfTheRequest_ReachesALocalHandler(
        string convention, string methods, string mode, string header, string outcome, string forwarded) =>
        CompareAsync(
            methods, (way, method) => twin.SendAsync(way, Create(way, convention, method, mode, header)), outcome, forwarded: forwarded);

    [Theory(Timeout = Limit)]
    [InlineData("SignedIn", "user", "", "200 ada")]
    [InlineData("SignedIn", "web user", "", "200 ada")]
    [InlineData("SignedIn", "web user", "Authorization: Basic bob", "200 ada")]
    [InlineData("Either", "user", "", "403")]
    [InlineData("Either", "user", "Authorization: Basic admin", "200 admin")]
    [InlineData("Either", "web user", "Authorization: Basic admin", "200 admin+ada")]
    public Task User_HasTheIdentitiesOfTheMethodsSchemes(string method, string mode, string header, string outcome) =>
        CompareAsync(method, (way, _) => SendSignedInAsync(way, Create(way, "plain", method, mode, header)), outcome, forwarded: "401");

    /// <summary>A worker understands only tokens, so its challenge is Bearer.</summary>
    [Theory(Timeout = Limit)]
    [InlineData("basic", "Ask", "401 Basic")]
    [InlineData("plain", "Guarded", "401 Bearer")]
    public Task Refusal_NamesTheApplicationsScheme(string convention, string method, string forwarded) => CompareAsync(
        method, (way, _) => twin.SendAsync(way, Create(way, convention, method), "WWW-Authenticate"), "401 Basic", forwarded: forwarded);

    [Theory(Timeout = Limit)]
    [InlineData("stall")]
    [InlineData("stop quietly")]
    public async Task Timeout_DuringAStream_BreaksTheConnection(string mode)
    {
        var outcomes = await Task.WhenAll(
            from way in (Way[])[Way.Local, Way.Forwarded]
            from method in (string[])["Watch", "Open"]
            from version in (Version[])[HttpVersion.Version11, HttpVersion.Version10]
            select SendAsync(way, method, version));

        Assert.All(outcomes, static outcome => Assert.Equal("broken", outcome));

        async Task<string> SendAsync(Way way, string method, Version version)
        {
            // On a busy machine, the timeout can come before the first part.
            var outcome = "504";
            for (var tries = 0; tries < 10 && outcome == "504"; tries++)
            {
                var request = Create(way, "timeout", method, mode);
                await request.Content!.LoadIntoBufferAsync();
                request.Version = version;
                outcome = await twin.SendAsync(way, request);
            }

            return outcome;
        }
    }

    [Theory(Timeout = Limit)]
    [InlineData("size", AllKinds)]
    [InlineData("plain", "Small")]
    public Task SizeLimit_Applies(string convention, string methods) => CompareAsync(
        methods,
        (way, method) => twin.SendAsync(way, TwinFixture.CreateRequest(way, convention, method, "hello", new string('x', 200))),
        "413");

    [Fact(Timeout = Limit)]
    public Task NoSizeLimit_LeavesTheLimitOfMessages() => CompareAsync(
        "Ask",
        (way, method) => twin.SendAsync(way, TwinFixture.CreateRequest(way, "no-size", method, "hello", new string('x', 5 << 20))),
        "200 hello", "413", "413");

    [Theory(Timeout = Limit)]
    [InlineData("rate", AllKinds, "503")]
    [InlineData("plain", "Rare", "200 hello")]
    public Task RateLimit_Applies(string convention, string methods, string forwarded) => CompareAsync(
        methods,
        async (way, method) =>
        {
            Assert.Equal("200 hello", await twin.SendAsync(way, Create(way, convention, method)));
            return await twin.SendAsync(way, Create(way, convention, method));
        },
        "503",
        forwarded: forwarded);

    [Theory(Timeout = Limit)]
    [InlineData("POST", "https://friend.example", "200 https://friend.example")]
    [InlineData("POST", "https://other.example", "200")]
    [InlineData("OPTIONS", "https://friend.example", "204 https://friend.example")]
    [InlineData("OPTIONS", "https://other.example", "204")]
    public Task Cors_Applies(string verb, string origin, string outcome) => CompareAsync(
        AllKinds,
        (way, method) =>
        {
            var request = Create(way, "cors", method, header: $"Origin: {origin}");
            request.Method = new HttpMethod(verb);
            request.Headers.Add("Access-Control-Request-Method", "POST");
            return twin.SendAsync(way, request, "Access-Control-Allow-Origin");
        },
        outcome);

    [Fact(Timeout = Limit)]
    public Task Antiforgery_IsEnforcedWithoutAForm() =>
        CompareAsync(AllKinds, (way, method) => twin.SendAsync(way, Create(way, "antiforgery", method)), "200 hello", "400", "400");

    [Fact(Timeout = Limit)]
    public Task Response_IsCompressed() => CompareAsync(
        "Ask Open Save",
        async (way, method) =>
        {
            using var response = await twin.ClientOf(way).SendAsync(Create(way, "plain", method, header: "Accept-Encoding: gzip"));
            using var text = new StreamReader(new GZipStream(await response.Content.ReadAsStreamAsync(), CompressionMode.Decompress));
            return (await text.ReadToEndAsync()).Trim('"');
        },
        "hello");

    [Theory(Timeout = Limit)]
    [InlineData("plain", 100_000, "200 hello")]
    [InlineData("size", 1000, "413")]
    public Task Request_IsDecompressed(string convention, int padding, string outcome) => CompareAsync(
        AllKinds,
        (way, method) =>
        {
            var bytes = new MemoryStream();
            using (var gzip = new GZipStream(bytes, CompressionLevel.Optimal))
            {
                gzip.Write(Encoding.UTF8.GetBytes($$"""{"mode":"hello"{{new string(' ', padding)}}}"""));
            }

            return SendCompressedAsync(way, convention, method, bytes.ToArray());
        },
        outcome);

    /// <summary>A minimal API answers 500. A mapped contract answers 400, because the request is invalid.</summary>
    [Fact(Timeout = Limit)]
    public Task Request_ThatCannotBeDecompressed_IsTheCallersFault() =>
        CompareAsync(AllKinds, (way, method) => SendCompressedAsync(way, "plain", method, new byte[100]), "500", "400", "400");

    [Fact(Timeout = Limit)]
    public Task OutputCache_Applies() => CompareAsync(
        "Ask Open Save",
        async (way, method) =>
        {
            // The cache stores a response after it has sent it.
            HashSet<string> answers = [];
            while (answers.Add(await twin.SendAsync(way, Create(way, "cache", method, "fresh"))) && answers.Count < 20)
            {
            }

            return answers.Count < 20 ? answers.First()[..3] : "never cached";
        },
        "200");

    [Fact(Timeout = Limit)]
    public Task OutputCache_GivesNoGuardedAnswerToAStranger() => CompareAsync(
        "Guarded",
        async (way, method) =>
        {
            var credentials = way == Way.Forwarded ? "Api-Key: ada" : "Authorization: Basic ada";
            Assert.Equal("200 hello", await twin.SendAsync(way, Create(way, "cache", method, header: credentials)));
            return await twin.SendAsync(way, Create(way, "cache", method));
        },
        "401");

    [Theory(Timeout = Limit)]
    [InlineData(Way.Local)]
    [InlineData(Way.Forwarded)]
    public async Task OutputCache_KeepsNoStreamThatHasFailed(Way way)
    {
        HashSet<string> answers = [];
        for (var i = 0; i < 5; i++)
        {
            answers.Add(await twin.SendAsync(way, Create(way, "cache", "Watch", "fail later")));
        }

        Assert.Equal(5, answers.Count);
    }

    private static HttpRequestMessage Create(Way way, string convention, string method, string mode = "hello", string header = "")
    {
        var request = TwinFixture.CreateRequest(way, convention, method, mode);
        if (header.Split(": ") is [var name, var value])
        {
            request.Headers.Add(name, value);
        }

        return request;
    }

    private static async Task CompareAsync(
        string methods, Func<Way, string, Task<string>> send, string minimal, string? local = null, string? forwarded = null)
    {
        var cases = (from method in methods.Split(' ') from way in Enum.GetValues<Way>() select (Way: way, Method: method)).ToList();
        string[] expected = [minimal, local ?? minimal, forwarded ?? minimal];
        var outcomes = await Task.WhenAll(cases.Select(c => send(c.Way, c.Method)));
        var wrong = cases.Zip(outcomes).Where(o => o.Second != expected[(int)o.First.Way]).ToList();
        Assert.True(wrong.Count == 0, string.Join("\n", wrong));
    }

    private async Task<string> SendSignedInAsync(Way way, HttpRequestMessage request)
    {
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = twin.ClientOf(way).BaseAddress };
        (await browser.GetAsync("/sign-in")).Dispose();
        using var response = await browser.SendAsync(request);
        return response.IsSuccessStatusCode
            ? $"200 {(await response.Content.ReadAsStringAsync()).Trim('"')}"
            : $"{(int)response.StatusCode}";
    }

    private Task<string> SendCompressedAsync(Way way, string convention, string method, byte[] body)
    {
        var request = Create(way, convention, method);
        request.Content = new ByteArrayContent(body)
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/json"), ContentEncoding = { "gzip" } },
        };
        return twin.SendAsync(way, request);
    }
}
