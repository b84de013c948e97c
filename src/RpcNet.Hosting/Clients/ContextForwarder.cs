using System.Security.Claims;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Authorization;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Clients;

/// <summary>Gives a client's calls the metadata and the user of the call or HTTP request that is being handled.</summary>
internal sealed class ContextForwarder(
    RpcClientOptions client, AmbientWork ambient, BlazorPages pages, PeerVerdicts peers, ILogger logger)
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
        var (relation, ownersFlow) = (AdaptedCalls.ScopeOf(options) as ScopeOwner)?.Judge() ?? (FlowRelation.Own, null);

        // The source can end while it's read, and its object can then belong to another user's call.
        var source = FindSource();
        try
        {
            var isUsable = source is not null && !pages.IsStranger(source)
                && (ownersFlow is not null || MayUseCurrent(source, relation, options));
            if (!isUsable)
            {
                WarnOnce(method, source, options);
            }

            var added = Add(isUsable ? source : null, options);
            return FindSource() == source ? added : Add(source: null, options);
        }
        catch (Exception) when (FindSource() != source)
        {
            return Add(source: null, options);
        }

        object? FindSource() => ownersFlow is null ? ambient.Current : ambient.In(ownersFlow);
    }

    /// <summary>In doubt, metadata follows the flow. A user doesn't, and never travels with another user's metadata.</summary>
    private bool MayUseCurrent(object current, FlowRelation relation, RpcCallOptions options)
    {
        if (relation != FlowRelation.Unknown)
        {
            return relation == FlowRelation.Own;
        }

        if (AdaptedCalls.NamedUserOf(options) is { } named)
        {
            return AmbientWork.IsSameUser(named, AmbientWork.UserOf(current));
        }

        return !client.ForwardsUser && !client.ForwardedKeys.Contains("authorization");
    }

    private void WarnOnce(RpcMethod method, object? source, RpcCallOptions options)
    {
        // Without a scope or a request, there's no user that the application could have meant.
        var mayHaveUser = source is not null || AdaptedCalls.ScopeOf(options) is not null;
        var lacksUser = client.ForwardsUser && AdaptedCalls.NamedUserOf(options) is null;
        if (mayHaveUser && lacksUser && !Interlocked.Exchange(ref _hasWarned, true))
        {
            HostingLog.UserNotForwarded(logger, method.FullName);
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
            && peers.MayBeMember(remote.Peer.Transport);
        return isMember ? null : caller;
    }
}
