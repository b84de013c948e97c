using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Autorest;
using k8s.Models;
using RpcNet.Cluster;

namespace RpcNet.Leases.Kubernetes;

/// <summary>A Lease object for each lease. The API server refuses an update whose resourceVersion is outdated, which makes a write atomic.</summary>
internal sealed class KubernetesLeaseStore(ApiConnection connection, string space) : ILeaseStore, IDisposable
{
    // A Lease has no field of 64 bits.
    private const string FenceKey = "rpcnet/fencing-number";
    private const string VersionKey = "rpcnet/version";

    public async ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken) =>
        ToRecord(await FindAsync(ObjectName(name), cancellationToken).ConfigureAwait(false));

    public async ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
    {
        name = ObjectName(name);
        var stored = await FindAsync(name, cancellationToken).ConfigureAwait(false);
        if (ToRecord(stored) != current)
        {
            return false;
        }

        var lease = stored ?? new V1Lease { Metadata = new V1ObjectMeta { Name = name } };
        lease.Metadata.Annotations ??= new Dictionary<string, string>();
        lease.Metadata.Annotations[FenceKey] = next.FencingNumber.ToString(CultureInfo.InvariantCulture);
        lease.Metadata.Annotations[VersionKey] = next.Version.ToString(CultureInfo.InvariantCulture);
        lease.Spec = new V1LeaseSpec
        {
            HolderIdentity = next.Holder,
            LeaseDurationSeconds = (int)next.Duration.TotalSeconds,

            // Only for people who look at the object.
            RenewTime = TimeProvider.System.GetUtcNow().UtcDateTime,
        };
        var written = await SendAsync(
            name,
            api => stored is null
                ? api.CreateNamespacedLeaseAsync(lease, space, cancellationToken: cancellationToken)
                : api.ReplaceNamespacedLeaseAsync(lease, name, space, cancellationToken: cancellationToken),
            stored is null ? [HttpStatusCode.Conflict] : [HttpStatusCode.Conflict, HttpStatusCode.NotFound],
            cancellationToken).ConfigureAwait(false);
        return written is not null;
    }

    public void Dispose() => connection.Dispose();

    /// <summary>Objects have names of lowercase letters, digits and hyphens. A hash keeps names apart that differ in more than case.</summary>
    private static string ObjectName(string name)
    {
        var lower = name.ToLowerInvariant();
        var plain = string.Concat(lower.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : '-')).TrimEnd('-');
        return plain == lower ? $"rpcnet-{plain}" : $"rpcnet-{plain}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lower)))[..8]}";
    }

    private static LeaseRecord ToRecord(V1Lease? lease) => lease is null ? default : new LeaseRecord(
        string.IsNullOrEmpty(lease.Spec?.HolderIdentity) ? null : lease.Spec.HolderIdentity,
        ReadNumber(lease, FenceKey),
        ReadNumber(lease, VersionKey),
        TimeSpan.FromSeconds(lease.Spec?.LeaseDurationSeconds ?? 0));

    private static long ReadNumber(V1Lease lease, string key) =>
        long.TryParse(lease.GetAnnotation(key), CultureInfo.InvariantCulture, out var number) ? number
        : lease.GetAnnotation(key) is null && string.IsNullOrEmpty(lease.Spec?.HolderIdentity) ? 0
        : throw new InvalidDataException($"The Lease {lease.Namespace()}/{lease.Name()} has no number in its annotation {key}, so another program uses it");

    private Task<V1Lease?> FindAsync(string name, CancellationToken cancellationToken) => SendAsync(
        name,
        api => api.ReadNamespacedLeaseAsync(name, space, cancellationToken: cancellationToken),
        [HttpStatusCode.NotFound],
        cancellationToken);

    /// <returns>Null if the server answers with an expected error.</returns>
    private async Task<V1Lease?> SendAsync(
        string name,
        Func<ICoordinationV1Operations, Task<V1Lease>> send,
        HttpStatusCode[] expectedErrors,
        CancellationToken cancellationToken)
    {
        try
        {
            // The request itself may ignore the token.
            using var watching = cancellationToken.Register(connection.OnSilence);
            return await send(connection.Client.CoordinationV1).ConfigureAwait(false);
        }
        catch (HttpOperationException e) when (expectedErrors.Contains(e.Response.StatusCode))
        {
            return null;
        }
        catch (Exception e) when (e is OperationCanceledException || cancellationToken.IsCancellationRequested)
        {
            connection.OnSilence();
            cancellationToken.ThrowIfCancellationRequested();
            throw Explain(name, e);
        }
        catch (Exception e)
        {
            var status = (e as HttpOperationException)?.Response.StatusCode;
            var isTlsError = e is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
            connection.OnFailure(mayNeedNewCredentials: status == HttpStatusCode.Unauthorized || isTlsError);
            if (status == HttpStatusCode.TooManyRequests)
            {
                // Retry-After may ask for more, but a longer pause would cost the holder its lease.
                await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }

            throw Explain(name, e);
        }
    }

    private IOException Explain(string name, Exception e) => new(
        $"Kubernetes, Lease {space}/{name}: " + (e as HttpOperationException)?.Response.StatusCode switch
        {
            HttpStatusCode.Forbidden when e.Message.Contains("NamespaceTerminating", StringComparison.Ordinal) =>
                "the namespace is being deleted",
            HttpStatusCode.Forbidden => "forbidden; the service account needs the verbs get, create and update for leases in the group coordination.k8s.io",
            HttpStatusCode.NotFound => "the namespace doesn't exist",
            _ => e.Message,
        },
        e);
}
