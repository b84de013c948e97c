using System.Net;
using System.Text;

namespace FetchNgtcp2;

/// <summary>Downloads files into memory, through the system's proxy or the one in HTTPS_PROXY and HTTP_PROXY.</summary>
internal static class Downloader
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(15);

    // Enough for the native package at 5 kB/s.
    private static readonly TimeSpan FileTimeout = TimeSpan.FromMinutes(2);

    private static readonly HttpClient s_client = new(new SocketsHttpHandler
    {
        ConnectTimeout = ConnectTimeout,
        DefaultProxyCredentials = CredentialCache.DefaultCredentials,
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { { "User-Agent", "RpcNet-build" } },
    };

    /// <summary>Returns null if the server doesn't have the file.</summary>
    public static async Task<byte[]?> GetAsync(Uri address)
    {
        var name = Uri.UnescapeDataString(address.Segments[^1]);
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        if (address.UserInfo.Length > 0)
        {
            var credentials = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(address.UserInfo));
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(credentials));
        }

        using var timeout = new CancellationTokenSource(FileTimeout);
        try
        {
            using var response = await s_client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            if (response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Gone)
            {
                return null;
            }

            if (!response.IsSuccessStatusCode)
            {
                throw new SourceException($"the request for {name} got status {(int)response.StatusCode}");
            }

            return await BoundedReader.ReadAsync(await response.Content.ReadAsStreamAsync(), name, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new SourceException($"the download of {name} timed out");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new SourceException($"the download of {name} failed: {e.GetBaseException().Message}");
        }
    }
}
