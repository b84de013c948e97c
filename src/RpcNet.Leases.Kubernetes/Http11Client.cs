using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using k8s;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Sends requests with another client's handler and credentials, but over HTTP/1.1.</summary>
/// <remarks>
/// Cancelling such a request closes its connection. With HTTP/2, a silent connection stays in use for minutes.
/// This class owns no connections.
/// </remarks>
internal sealed class Http11Client(k8s.Kubernetes inner)
    : k8s.Kubernetes(new KubernetesClientConfiguration { Host = inner.BaseUri.AbsoluteUri })
{
    /// <summary>A subclass that builds its own requests may keep its leases elsewhere.</summary>
    public static bool CanWrap(k8s.Kubernetes client) => client is not Http11Client && client.GetType()
        .GetMember(nameof(SendRequest), BindingFlags.Instance | BindingFlags.NonPublic)
        .All(static method => method.DeclaringType == typeof(k8s.Kubernetes));

    protected override async Task<HttpResponseMessage> SendRequestRaw(
        string requestContent, HttpRequestMessage httpRequest, CancellationToken cancellationToken)
    {
        httpRequest.Version = HttpVersion.Version11;
        var response = await SendAsync(inner, requestContent, httpRequest, cancellationToken).ConfigureAwait(false);

        // The base class would block a thread on the body, without a time limit.
        await response.Content.LoadIntoBufferAsync(cancellationToken).ConfigureAwait(false);
        return response;
    }

    /// <summary>C# can't call a protected method of another instance.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(SendRequestRaw))]
    private static extern Task<HttpResponseMessage> SendAsync(
        k8s.Kubernetes client, string content, HttpRequestMessage request, CancellationToken cancellationToken);
}
