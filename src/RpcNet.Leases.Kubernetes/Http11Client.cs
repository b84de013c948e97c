using System.Reflection;
using k8s;
using Microsoft.Extensions.Logging;

namespace RpcNet.Leases.Kubernetes;

/// <summary>Does the job of <see cref="Http11Handler"/> for the application's client, which takes no more handlers.</summary>
/// <remarks>
/// It calls a protected method of that client, because the public HttpClient lacks the TLS server name and whatever
/// a subclass adds. This class owns no connections.
/// </remarks>
internal sealed partial class Http11Client(k8s.Kubernetes inner)
    : k8s.Kubernetes(new KubernetesClientConfiguration { Host = inner.BaseUri.AbsoluteUri })
{
    private const BindingFlags Protected = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly MethodInfo? SendRaw = typeof(k8s.Kubernetes).GetMethod(
        nameof(SendRequestRaw), Protected, [typeof(string), typeof(HttpRequestMessage), typeof(CancellationToken)]);

    private static readonly bool IsSupported = SendRaw is { IsVirtual: true }
        && SendRaw.ReturnType == typeof(Task<HttpResponseMessage>)
        && UsesStandardRequests(typeof(k8s.Kubernetes));

    private readonly Send _send = SendRaw!.CreateDelegate<Send>(inner);

    private delegate Task<HttpResponseMessage> Send(string content, HttpRequestMessage request, CancellationToken token);

    public static bool CanWrap(k8s.Kubernetes client) =>
        IsSupported && client is not Http11Client && UsesStandardRequests(client.GetType());

    public static void WarnIfUnsupported(ILogger logger)
    {
        if (!IsSupported)
        {
            LogUnsupported(logger, typeof(k8s.Kubernetes).Assembly.GetName().Version);
        }
    }

    protected override Task<HttpResponseMessage> SendRequestRaw(
        string requestContent, HttpRequestMessage httpRequest, CancellationToken cancellationToken) =>
        Http11Handler.SendAsync(httpRequest, () => _send(requestContent, httpRequest, cancellationToken), cancellationToken);

    /// <summary>A subclass that builds its own requests may keep its leases elsewhere.</summary>
    private static bool UsesStandardRequests(Type client) =>
        client.GetMember(nameof(SendRequest), Protected) is [_, ..] methods
        && methods.All(static method => method.DeclaringType == typeof(k8s.Kubernetes));

    [LoggerMessage(
        6300,
        LogLevel.Warning,
        "With KubernetesClient {Version}, RpcNet can't replace unresponsive connections of the registered IKubernetes. "
            + "Set DisableHttp2 in that client's configuration, or update RpcNet")]
    private static partial void LogUnsupported(ILogger logger, Version? version);
}
