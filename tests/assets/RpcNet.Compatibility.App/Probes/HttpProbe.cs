using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Services;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>What scripts and web pages get from MapRpcService: statuses, content types, JSON, events and OpenAPI.</summary>
internal static class HttpProbe
{
    private const string Json = "application/json";

    private const string AllValues = """
        {"values":{"number":"5","wide":9007199254740993,"huge":"123456789012345678901234567890","ratio":"NaN",
        "money":1.10,"flag":true,"text":"a<ü>","id":"0f8fad5b-d9cb-469f-a165-70867728950e","at":"2026-01-31T12:00:00Z",
        "local":"2026-01-31T13:00:00-03:30","day":"2026-01-31","time":"13:14:15","span":"1.02:03:04.5",
        "sizes":["small","xl",7],"share":"Read, Delete","bytes":"AAH/","maybe":null,"pair":[1,"a"],
        "byNumber":{"-1":"a"},"byName":{"Upper":1},"any":{"A":[1.10,9007199254740993]}}}
        """;

    private static readonly (string Name, string Path, string Body, string Type)[] Requests =
    [
        ("value", "Orders/Find", """{"id":7}""", Json),
        ("no result", "Orders/Clear", "", Json),
        ("header", "Orders/ReadMetadata", """{"name":"x-tenant"}""", Json),
        ("all values", "Store/Copy", AllValues, Json),
        ("default", "Store/Reserve", """{"line":{"sku":"tea","quantity":2}}""", Json),
        ("any case", "Store/Reserve", """{"PRIORITY":1,"new":0,"Line":{"SKU":"a","Quantity":2,"remark":"b"}}""", Json),
        ("derived", "Store/Pay", """{"payment":{"amount":1,"due":"2026-01-31","$type":"Invoice"}}""", Json),
        ("events", "Store/Count", """{"count":2}""", Json),
        ("late error", "Store/Count", """{"count":1,"fails":true}""", Json),
        ("early error", "Store/Count", """{"count":0,"fails":true}""", Json),
        ("download", "Store/Open", """{"text":"tea"}""", Json),
        ("no download", "Store/Open", """{"text":null}""", Json),
        ("upload", "Store/Save?name=a%20b&sizes=1&sizes=2", "tea", "application/octet-stream"),
        ("declared error", "Store/Reserve", """{"line":{"sku":"gone","quantity":1}}""", Json),
        ("invalid", "Store/Reserve", """{"line":{"sku":"tea","quantity":0}}""", Json),
        ("missing", "Store/Reserve", """{"line":{"quantity":1}}""", Json),
        ("wrong type", "Orders/Place", """{"order":{"id":1,"state":"Open","items":["a",2]}}""", Json),
        ("malformed", "Orders/Find", "{", Json),
        ("text", "Orders/Find", """{"id":7}""", "text/plain"),
    ];

    public static async Task RunAsync()
    {
        var node = await Node.StartAsync(
            static rpc => rpc.AddValidation().AddService<IStore, Store>().Services.AddOpenApi(),
            static application =>
            {
                application.MapRpcService<IOrders>();
                application.MapRpcService<IStore>();
                application.MapOpenApi();
            });
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        client.BaseAddress = new Uri(node.Application.Urls.Single());
        client.DefaultRequestHeaders.Add("X-Tenant", "north");

        var faults = Enum.GetValues<RpcStatusCode>().Where(static status => status != RpcStatusCode.Ok)
            .Select(static status => ($"{status}", "Orders/Fail", $$"""{"status":{{(int)status}}}""", Json));
        foreach (var (name, path, body, type) in Requests.Concat(faults))
        {
            using var content = new StringContent(body, Encoding.UTF8, type);
            using var response = await client.PostAsync($"/shop.v1.{path}", content);
            await AddResponseAsync($"{path} ({name})", response);
        }

        var document = JsonNode.Parse(await client.GetStringAsync("/openapi/v1.json"))!;
        foreach (var part in (string[])["paths", "components"])
        {
            Facts.AddJson($"OpenAPI {part}", document[part]!.ToJsonString(), IsForPrograms);
        }
    }

    private static async Task AddResponseAsync(string request, HttpResponseMessage response)
    {
        var type = response.Content.Headers.ContentType?.MediaType;
        Facts.Add("http", $"{request} is {(int)response.StatusCode} {type ?? "without content"}");
        if (type == "text/event-stream")
        {
            var events = await SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync().ToListAsync();
            Facts.Add("http", $"{request} has the events {string.Join(' ', events.Select(static e => e.EventType))}");
            foreach (var (position, item) in events.Index())
            {
                Facts.AddJson($"{request} event {position}", item.Data, IsForPrograms);
            }

            return;
        }

        var body = await response.Content.ReadAsStringAsync();
        if (type is Json or "application/problem+json")
        {
            Facts.AddJson(request, body, IsForPrograms);
            var hasSecret = body.Contains("secret", StringComparison.Ordinal);
            Facts.Add("http", $"{request} {(hasSecret ? "shows" : "hides")} ignored members");
        }
        else
        {
            Facts.Add("http", $"{request} has the body '{body}'");
        }
    }

    /// <summary>Texts for people may be reworded, and a trace has a new id each time.</summary>
    private static bool IsForPrograms(string path) => !path.StartsWith("$.errors.", StringComparison.Ordinal)
        && path.Split('.')[^1] is not ("title" or "detail" or "summary" or "description" or "traceId");
}
