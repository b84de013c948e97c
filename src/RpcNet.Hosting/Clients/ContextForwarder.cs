using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Authorization;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Clients;

/// <summary>Gives a client's calls the user of its scope, and the metadata of the call or HTTP request that is being handled.</summary>
internal sealed class ContextForwarder(RpcClientOptions client, AmbientWork ambient, PeerVerdicts peers, ILogger logger)
{
    private bool _hasWarned;

    public RpcCallOptions? Apply(RpcMethod method, RpcCallOptions? options)
    {
        // A gateway asks for descriptions and health for all of its callers.
        var forwards = client.ForwardsContext && method.ServiceName is not ("rpcnet.Describe" or "rpcnet.Health");
        if (!forwards && AdaptedCalls.NamedUserOf(options) is null)
        {
            return options;
        }

        options ??= new RpcCallOptions();
        var scope = AdaptedCalls.ScopeOf(options) as OwnedScope;
        var owner = scope?.Owner.FindWork();
        var user = AdaptedCalls.NamedUserOf(options);
        if (user is null && owner is null && scope is { HasEnded: false })
        {
            user = scope.Owner.FindConnectedUser();
        }

        if (client.ForwardsUser && user is null && owner is null)
        {
            WarnOnce(method, scope);
        }

        // The source can end while it's read, and its object can then belong to another user's call.
        var source = owner ?? ambient.Current;
        try
        {
            var isUsable = owner is not null || (source is not null && IsOfCaller(source, scope, user));
            var added = Add(options, user, isUsable ? source : null, isOwner: owner is not null);
            if (FindSource() == source)
            {
                return added;
            }
        }
        catch (Exception) when (FindSource() != source)
        {
            // The call goes without what the source had.
        }

        return Add(options, user, source: null, isOwner: false);

        object? FindSource() => owner is null ? ambient.Current : scope!.Owner.FindWork();
    }

    /// <summary>Whether a call whose scope has no running request may take the metadata of the current one.</summary>
    private bool IsOfCaller(object current, OwnedScope? scope, ClaimsPrincipal? user)
    {
        if (user is not null && (scope is not null || BlazorDispatcher.Current is not null))
        {
            return AmbientWork.IsSameUser(user, AmbientWork.UserOf(current));
        }

        // A client that has outlived its request is used in those of other users.
        var hasCredentials = client.ForwardsUser || client.ForwardedKeys.Contains("authorization");
        return BlazorDispatcher.Current is null && !(hasCredentials && scope is { Owner.IsClaimed: true });
    }

    private void WarnOnce(RpcMethod method, OwnedScope? scope)
    {
        // Without a scope or a request, there's no user that the application could have meant.
        var mayHaveUser = scope is not null || ambient.Current is not null;
        if (mayHaveUser && !Interlocked.Exchange(ref _hasWarned, true))
        {
            HostingLog.UserNotForwarded(logger, method.FullName);
        }
    }

    /// <param name="user">The user of WithUser, or of the scope's hub or circuit.</param>
    /// <param name="isOwner">Whether the source is the call or request of the client's scope.</param>
    private RpcCallOptions Add(RpcCallOptions options, ClaimsPrincipal? user, object? source, bool isOwner)
    {
        if (source is not null && client.ForwardedKeys.Count > 0)
        {
            options = AddMetadata(source, options);
        }

        if (!client.ForwardsUser && AdaptedCalls.NamedUserOf(options) is null)
        {
            return options;
        }

        return options.WithUser(user is null ? WriteCaller(isOwner ? source : null) : Write(user, source));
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

    private RpcCallOptions AddMetadata(object source, RpcCallOptions options)
    {
        var own = options.Metadata;
        var metadata = new RpcMetadata();
        if (source is IncomingCall call)
        {
            metadata.AddAll(call.Context!.RequestMetadataOrNull?.Where(e => IsAdded(e.Key)) ?? []);
        }
        else
        {
            OutsideHeaders.AddAll(metadata, WebRequests.ReadHeaders(source).Where(h => IsAdded(h.Key)));
        }

        metadata.AddAll(own);
        return SiteMetadata.Forward(options with { Metadata = metadata }, (source as IncomingCall)?.SiteKeys?.Where(IsAdded));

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
            && peers.MayBeMember(remote.Peer.Transport);
        return isMember ? null : caller;
    }
}
