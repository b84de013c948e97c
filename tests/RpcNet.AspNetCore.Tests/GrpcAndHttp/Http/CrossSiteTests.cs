using System.Net;
using System.Text;
using Microsoft.AspNetCore.Cors.Infrastructure;

namespace AspNetCore.Tests.GrpcAndHttp.Http;

/// <summary>The headers that browsers send, at every door. RpcNet.AspNetCore.Tests has a real browser.</summary>
public sealed class CrossSiteTests
{
    private const string Friend = "https://friend.example";

    private static readonly string[] OtherSites =
    [
        "Sec-Fetch-Site: cross-site|Origin: https://other.example", "Sec-Fetch-Site: same-site|Origin: https://blog.shop.example",
        "Sec-Fetch-Site: cross-site|Origin: http://shop.example", "Sec-Fetch-Site: new-value", "Origin: http://blog.shop.example",
        "Origin: null",
        "Origin: http://shop.example:81", "Origin: http://shop.example.other.example", "Origin: ftp://shop.example",
    ];

    private static readonly string[] OwnSites =
    [
        "", "Sec-Fetch-Site: same-origin|Origin: https://proxy.example", "Sec-Fetch-Site: none", "Origin: http://shop.example",
        "Origin: https://SHOP.example",
    ];

    private static readonly string?[] TypesWithoutPreflight =
    [
        null, "", "text/plain", "TEXT/PLAIN ;application/json", "multipart/form-data;;", "Multipart/Form-Data; boundary",
        "text/plain;charset=\"",
        "application/x-www-form-urlencoded;;", "application/json, text/plain", "application/json;a=b,text/plain",
        "text/plain application/json",
        "text/ping", "application/csp-report", "application/expect-ct-report+json", "message/ad-auction-trusted-signals-request",
        "text/plain(a)", "a",
    ];

    [Fact(Timeout = 90_000)]
    public async Task Request_ThatAnySiteCanSend_RunsNoHandler()
    {
        await using var deployment = await new Deployment().StartAsync();
        var requests =
            from site in (Site[])[deployment.Worker, deployment.Front]
            from path in (string[])["Ask", "Upload"]
            from headers in OtherSites
            from credentials in (string[])["", "|Cookie: a=b", "|Authorization: Basic YTpi"]
            from type in TypesWithoutPreflight
            select (site, path, Headers: headers + credentials, type);

        foreach (var (site, path, headers, type) in requests)
        {
            Assert.Equal((headers, type, 415), (headers, type, await PostAsync(site, $"/doors.v1.Contract/{path}", headers, type)));
        }

        foreach (var headers in OtherSites)
        {
            Assert.Equal(415, await PostAsync(deployment.Front, "/doors.v1.Probe/Ask", headers, "application/grpc-web;a=b,text/plain"));
            Assert.Equal(415, await PostAsync(
                deployment.Front, "/doors.v1.Probe/Ask", $"{headers}|Sec-Fetch-Mode: no-cors", "application/grpc-web"));
        }

        Assert.Equal(0, deployment.Script.Started);
    }

    [Fact(Timeout = 90_000)]
    public async Task Request_OfTheOwnSiteOrAfterAPreflight_Runs()
    {
        await using var deployment = await new Deployment().StartAsync();
        var requests = OwnSites.SelectMany(static _ => (string?[])[null, "text/plain"], static (headers, type) => (headers, type))
            .Concat(OtherSites.SelectMany(
                static _ => (string?[])["application/octet-stream", "image/svg+xml", "text/csv; charset=utf-8"],
                static (headers, type) => (headers, type)));

        foreach (var (headers, type) in requests)
        {
            Assert.Equal(
                (headers, type, 200), (headers, type, await PostAsync(deployment.Front, "/doors.v1.Contract/Upload", headers, type)));
        }
    }

    [Theory(Timeout = 90_000)]
    [InlineData(true, "Cookie: a=b", 200)]
    [InlineData(false, "", 200)]
    [InlineData(false, "Authorization: Bearer ada", 200)]
    [InlineData(false, "Authorization: Bearer ada|Cookie: a=b", 415)]
    [InlineData(false, "Authorization: Basic YTpi", 415)]
    public async Task Site_ThatThePolicyAdmits_NeedsNoContentType(bool allowsCredentials, string credentials, int status)
    {
        var policy = new CorsPolicy { Origins = { Friend }, SupportsCredentials = allowsCredentials };
        await using var deployment = await new Deployment
        {
            ConfigureFront = builder => builder.Services.AddCors(o =>
            {
                o.AddDefaultPolicy(policy);
                o.AddPolicy("named", policy);
            }),
            MapFront = static app =>
            {
                app.UseCors();
                app.MapGroup("default").MapRpcService<IContract>();
                app.MapGroup("named").MapRpcService<IContract>().RequireCors("named");
                app.MapGroup("other")
                    .MapRpcService<IContract>().RequireCors(static p => p.WithOrigins("https://third.example").AllowCredentials());
            },
        }.StartAsync();

        Assert.Equal(
            [status, status, 415], [await SendAsync("default", Friend), await SendAsync("named", Friend), await SendAsync("other", Friend)]);
        Assert.Equal(415, await SendAsync("default", "https://other.example"));

        Task<int> SendAsync(string group, string origin) =>
            PostAsync(deployment.Front, $"/{group}/doors.v1.Contract/Upload", $"Origin: {origin}|{credentials}", null);
    }

    private static async Task<int> PostAsync(Site site, string path, string headers, string? type)
    {
        using var request =
            new HttpRequestMessage(HttpMethod.Post, path) { Headers = { Host = "shop.example" }, Version = HttpVersion.Version11 };
        request.Content = new ByteArrayContent(type is null ? [] : Encoding.UTF8.GetBytes("""{"text":"a"}"""));
        request.Content.Headers.TryAddWithoutValidation("Content-Type", type is null ? [] : [type]);
        foreach (var header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static h => h.Split(": ")))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        using var response = await site.Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
