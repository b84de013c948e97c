using System.Net;
using k8s;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Sends requests with another client's handler and credentials, but over HTTP/1.1.</summary>
/// <remarks>
/// Cancelling such a request closes its connection. With HTTP/2, a silent connection stays in use for minutes.
/// This class owns no connections. Disposing it would break the other client.
/// </remarks>
internal sealed class Http11Client : k8s.Kubernetes
{
    private readonly k8s.Kubernetes _inner;

    public Http11Client(k8s.Kubernetes inner, string? tlsServerName)
        : base(new KubernetesClientConfiguration { Host = inner.BaseUri.AbsoluteUri, TlsServerName = tlsServerName })
    {
        _inner = inner;
        HttpClient = inner.HttpClient;
    }

    protected override async Task<HttpResponseMessage> SendRequestRaw(
        string requestContent, HttpRequestMessage httpRequest, CancellationToken cancellationToken)
    {
        httpRequest.Version = HttpVersion.Version11;
        if (_inner.Credentials is { } credentials)
        {
            await credentials.ProcessHttpRequestAsync(httpRequest, cancellationToken).ConfigureAwait(false);
        }

        var response = await base.SendRequestRaw(requestContent, httpRequest, cancellationToken).ConfigureAwait(false);

        // The base class would block a thread on the body, without a time limit.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        return response;
    }
}
