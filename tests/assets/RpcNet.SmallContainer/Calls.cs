using System.Net.Http.Json;
using System.Text.Json;
using static RpcNet.SmallContainer.Transfers;

namespace RpcNet.SmallContainer;

/// <summary>Makes the calls of a load.</summary>
internal sealed class Calls(Load load, Pause pause, HttpClient web)
{
    private static readonly Pause s_lookup = Pause.None with { Each = TimeSpan.FromMilliseconds(100) };

    private readonly byte[] _data = CreateData(load.Bytes);

    /// <summary>Returns "ok", "refused" (it didn't run), "ended" (ResourceExhausted while it ran), or what else went wrong.</summary>
    public async Task<string> MakeAsync(ITransfers server)
    {
        try
        {
            return await TransferAsync(server) == load.Bytes ? "ok" : "WrongLength";
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.ResourceExhausted)
        {
            return e.MayHaveExecuted ? "ended" : "refused";
        }
        catch (RpcFaultException e)
        {
            return $"{e.Status}: {e.Message}";
        }
        catch (HttpRequestException e)
        {
            return e.StatusCode?.ToString() ?? "Reset";
        }
        catch (Exception e) when (e is OutOfMemoryException or IOException or OperationCanceledException)
        {
            return e.GetType().Name;
        }
    }

    private async Task<long> TransferAsync(ITransfers server) => load.Kind switch
    {
        "put" => await server.PutAsync(load.HasFilter ? CreateData(load.Bytes) : _data, pause),
        "echo" => (await server.EchoAsync(_data, pause)).Length,
        "job" => await server.RunJobAsync(_data, pause),
        "put-items" => await server.PutItemsAsync(CreateItems(after: Pause.None), readFirst: 1, pause),
        "put-unread" => await server.PutItemsAsync(CreateItems(after: Pause.None), readFirst: 0, pause),
        "put-idle" => await server.PutItemsAsync(CreateItems(after: pause), readFirst: 0, Pause.None),
        "put-stream" => await server.PutStreamAsync(new MemoryStream(_data), pause),
        "get" => (await server.GetAsync(load.Bytes, pause)).Length,
        "get-items" => await CountAsync(server.GetItemsAsync(load.Bytes, load.ItemBytes, s_lookup), readFirst: 1, pause),
        "get-large" => await CountAsync(server.GetItemsAsync(load.Bytes, 1 << 20, Pause.None), readFirst: 1, pause),
        "get-late" => await CountAsync(server.GetItemsAsync(load.Bytes, load.ItemBytes, pause), readFirst: 0, Pause.None),
        "get-stream" => await CountAsync(await server.GetStreamAsync(load.Bytes), pause),
        "web-put" => await PostAsync("Put", JsonContent.Create(new { data = _data, pause })),
        "web-put-stream" => await PostAsync($"PutStream?pause={FormatPause()}", new ByteArrayContent(_data)),
        "web-get-stream" => await CountAsync(await OpenAsync("GetStream", JsonContent.Create(new { bytes = load.Bytes })), pause),
        _ => throw new ArgumentException($"There's no kind of call '{load.Kind}'."),
    };

    private IAsyncEnumerable<byte[]> CreateItems(Pause after) => CreateItemsAsync(load.Bytes, load.ItemBytes, Pause.None, after);

    private string FormatPause() => Uri.EscapeDataString(JsonSerializer.Serialize(pause, JsonSerializerOptions.Web));

    private async Task<long> PostAsync(string method, HttpContent content)
    {
        await using var answer = await OpenAsync(method, content);
        return await JsonSerializer.DeserializeAsync<long>(answer, JsonSerializerOptions.Web);
    }

    private async Task<Stream> OpenAsync(string method, HttpContent content)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, $"transfers/{method}") { Content = content };
        var response = await web.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync();
    }
}
