using System.Security.Claims;
using RpcNet.Hosting.Authorization;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Clients;

/// <summary>Gives a client's calls the metadata and the user of the call or HTTP request that is being handled.</summary>
/// <remarks>It trusts the current flow, which <see cref="ScopeOwner"/> has chosen for a client that has a scope.</remarks>
internal sealed class ContextForwarder(RpcClientOptions client, AmbientWork ambient, BlazorPages pages, PeerVerdicts peers)
{
    /// <summary>The call or HTTP request that the current code handles; null once that has ended.</summary>
    private object? Source => ambient.Current;

    public RpcCallOptions? Apply(RpcMethod method, RpcCallOptions? options)
    {
        // A gateway asks for descriptions and health for all of its callers.
        var forwards = client.ForwardsContext && method.ServiceName is not ("rpcnet.Describe" or "rpcnet.Health");
        if (!forwards && AdaptedCalls.NamedUserOf(options) is null)
        {
            return options;
        }

        // The source can end while it's read, and its object can then belong to another user's call.
        options ??= new RpcCallOptions();
        var source = Source;
        try
        {
            var added = Add(source is null || pages.IsStranger(source) ? null : source, options);
            return Source == source ? added : Add(source: null, options);
        }
        catch (Exception) when (Source != source)
        {
            return Add(source: null, options);
        }
    }

    private RpcCallOptions Add(object? source, RpcCallOptions options)
    {
        if (source is not null && client.ForwardedKeys.Count > 0)
        {
            options = options with { Metadata = AddMetadata(source, options.Metadata) };
        }

        if (AdaptedCalls.NamedUserOf(options) is { } named)
        {
            return options.WithUser(Write(named, source));
        }

        return client.ForwardsUser ? options.WithUser(WriteCaller(source)) : options;
    }

    /// <summary>If the user is that of the source, the source also knows the scheme, the expiration, and whether it's a member.</summary>
    private byte[] Write(ClaimsPrincipal user, object? source) => source is not null && AmbientWork.UserOf(source) == user
        ? WriteCaller(source)
        : ForwardedUser.Write(new CallerIdentity(user), [.. client.ClaimsOfUsers]);

    private byte[] WriteCaller(object? source)
    {
        var keepsClaims = client.KeepsClaims || !client.ForwardsUser;
        var received = keepsClaims ? (source as IncomingCall)?.Caller?.ForwardedClaims : null;
        return ForwardedUser.Write(FindCaller(source), [.. client.ClaimsOfUsers, .. received ?? []]);
    }

    private RpcMetadata AddMetadata(object source, RpcMetadata own)
    {
        var metadata = new RpcMetadata();
        metadata.AddAll(own);
        if (source is IncomingCall call)
        {
            metadata.AddAll(call.Context!.RequestMetadataOrNull?.Where(e => IsAdded(e.Key)) ?? []);
        }
        else
        {
            OutsideHeaders.AddAll(metadata, WebRequests.ReadHeaders(source).Where(h => IsAdded(h.Key)));
        }

        return metadata;

        bool IsAdded(string key) => client.ForwardedKeys.Contains(key) && !own.TryGet(key, out _);
    }

    private CallerIdentity? FindCaller(object? source)
    {
        if (source is not IncomingCall call)
        {
            return source is null ? null : WebRequests.ReadCaller(source);
        }

        // A filter may have set another user.
        var user = call.User ?? call.CreateUser();
        var caller = call.Caller?.User == user ? call.Caller : new CallerIdentity(user, Expires: call.Caller?.Expires);
        var isMember = caller.Schemes.Contains(CertificateIdentity.Type) && call is ServerCall { PeerCertificate: not null } remote
            && peers.MayBeMember(remote.Connection.Transport);
        return isMember ? null : caller;
    }
}
