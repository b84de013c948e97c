using System.Security.Claims;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>Who the client of a connection is. It owns what the client's certificate and its SETTINGS say about that.</summary>
/// <remarks>Calls share this class without a lock; a race only computes a value twice.</remarks>
/// <param name="host">The server's host; null for none.</param>
internal sealed class ConnectionCaller(ITransportConnection transport, RpcServerOptions options, LocalHost? host)
{
    private readonly TaskCompletionSource<PeerSettings> _stated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ClaimsIdentity? _identity;

    public ITransportConnection Transport => transport;

    /// <summary>Completes with the client's SETTINGS. It's cancelled if the connection ends before.</summary>
    public Task Introduced => _stated.Task;

    /// <summary>The client's SETTINGS. Known once the client can make calls.</summary>
    public PeerSettings Stated => _stated.Task.IsCompletedSuccessfully ? _stated.Task.Result : default;

    /// <summary>Which member the server is. A client is a member only in the same cluster.</summary>
    public MemberHashes ServerMember { get; } = MemberHashes.Of(host?.ClusterName, host?.MemberId);

    /// <summary>The client's node id; null unless it's a member.</summary>
    public string? MemberId => options.IsMember?.Invoke(this) == true ? Stated.MemberId : null;

    public bool IsAgent { get; } = options.IsAgent?.Invoke(transport) == true;

    public bool IsOfOwnHost => Stated.HostId == host?.Id;

    /// <summary>Equal for the connections of one client. Known once the client can make calls.</summary>
    public object Sender => field ??= Stated.HostId == 0 ? transport.RemoteEndPoint : (transport.RemoteEndPoint.Address, Stated.HostId);

    public void Introduce(PeerSettings settings) => _stated.TrySetResult(settings);

    public void OnConnectionEnded() => _stated.TrySetCanceled();

    /// <summary>An agent's certificate is for serving. It never opens RpcNet's own services, which describe the cluster.</summary>
    public bool MayUseCertificate(ServerMethod method) => !IsAgent || (options.AllowsAgents && !method.IsBuiltIn);

    /// <summary>Creates the user of one call from the client's certificate, whose claims are read once.</summary>
    public ClaimsPrincipal CreateUser()
    {
        _identity ??= transport.RemoteCertificate is { } certificate ? CertificateIdentity.Create(certificate) : new ClaimsIdentity();
        return new ClaimsPrincipal(_identity.Clone());
    }
}
