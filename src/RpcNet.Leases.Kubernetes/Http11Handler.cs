using System.Net;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Sends requests over HTTP/1.1, where cancelling a request closes its connection.</summary>
/// <remarks>With HTTP/2, a silent connection stays in use for minutes.</remarks>
internal sealed class Http11Handler : DelegatingHandler
{
    public static async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, Func<Task<HttpResponseMessage>> send, CancellationToken cancellationToken)
    {
        request.Version = HttpVersion.Version11;
        var response = await send().ConfigureAwait(false);

        // The client would wait for the body without a time limit.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        return response;
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, () => base.SendAsync(request, cancellationToken), cancellationToken);
}
